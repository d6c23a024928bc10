package provisioncmd

import (
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/certificates/certificateapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/wholefile"
)

func newCACertificatesCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "certificates", Short: "List the issued certificates in the order of their expiry", Args: cobra.NoArgs,
		Long:        "List the issued certificates in the order of their expiry. Revoked devices are listed only with --revoked.",
		Example:     "gemello ca certificates --expiring 30d\ngemello ca certificates --revoked",
		Annotations: cli.ReadOnly(),
	}
	l := &cli.PagedList{AdminFlags: cli.AddAdminFlags(a, cmd), Pages: client.Pages{Path: "/device-certificates", Member: "certificates", Query: url.Values{}}, Noun: "certificate"}
	fs := cmd.Flags()
	fs.IntVar(&l.Limit, "limit", 0, "maximum number of certificates to list (default: no limit)")
	expiring := fs.String("expiring", "", "list only certificates that have expired or expire within this time, such as 30d")
	revoked := fs.Bool("revoked", false, "list the devices that are revoked instead")
	cmd.MarkFlagsMutuallyExclusive("expiring", "revoked")
	cmd.RunE = func(*cobra.Command, []string) error {
		if *revoked {
			l.Query.Set("revoked", "true")
			return cli.PrintList(l, "DEVICE\tREVOKED", func(w cli.Table, h *certificateapi.Holder) {
				w.Printf("%s\t%s\n", h.DeviceID, certificateTime(h.Revoked))
			})
		}
		if fs.Changed("expiring") {
			if _, err := duration.Parse(*expiring); err != nil {
				return config.Usagef("invalid value %q for --expiring; use a duration such as 30d or 12h", *expiring)
			}
			l.Query.Set("expiring", *expiring)
		}
		return cli.PrintList(l, "DEVICE\tEXPIRES\tSTATE\tCA\tSERIAL", func(w cli.Table, h *certificateapi.Holder) {
			state := h.State
			if !h.Used {
				state += ", unused"
			} else if !h.Renewal.IsZero() {
				state += ", renewal unused"
			}
			w.Printf("%s\t%s\t%s\t%s\t%s\n", h.DeviceID, certificateTime(h.Certificate.NotAfter), state, h.Certificate.CA, h.Certificate.Serial)
		})
	}
	return cmd
}

func newCAIssueCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "issue DEVICE --csr FILE", Short: "Issue a certificate to a device, and print it with its chain", Args: cobra.ExactArgs(1),
		Long: "Issue a certificate to an existing device, and print it with its chain as PEM. The certificate names the device, whatever the " +
			"request says. A first certificate replaces the device's keys, and the device can then renew it without an admin.",
		Example:           "gemello ca issue pump-7 --csr pump-7.csr > pump-7.pem\ngemello ca issue pump-7 --csr pump-7.csr --valid 30d --out pump-7.pem",
		ValidArgsFunction: a.Complete(cli.ListedDevices),
	}
	f, fs := cli.AddAdminFlags(a, cmd), cmd.Flags()
	file := fs.String("csr", "", "file with the certificate request in PEM or DER, or - for standard input")
	valid := fs.String("valid", "", "validity of the certificate and its renewals (default: the device's current validity, or 90d)")
	target := fs.String("out", "", "file to write the certificate to (default: standard output)")
	cmd.MarkFlagsMutuallyExclusive("out", "json")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if *file == "" {
			return config.Usagef("ca issue: --csr is required; create the request on the device with: openssl req -new -key KEY -subj /CN=DEVICE")
		}
		if d, err := duration.Parse(*valid); fs.Changed("valid") && (err != nil || d == 0) {
			return config.Usagef("invalid value %q for --valid; use a duration such as 90d or 12h", *valid)
		}
		csr, err := readCSR(a, *file)
		if err != nil {
			return config.Usagef("ca issue: %v", err)
		}
		body := certificateapi.IssueRequest{CSR: csr, Validity: *valid}

		var c certificateapi.Issued
		call := cli.Call{Method: http.MethodPost, Path: "/devices/" + url.PathEscape(args[0]) + "/certificate", Body: body, Into: &c}
		return f.CallAndPrint(call, func() error {
			printCAWarnings(a, c.Warnings)
			if *target == "" {
				_, err := io.WriteString(a.Stdout, c.Chain)
				return err
			}
			if err := wholefile.Write(*target, []byte(c.Chain), 0o644); err != nil {
				return fmt.Errorf("the certificate was issued, but cannot be saved, so run the command again with another --out: %w", err)
			}
			_, err := fmt.Fprintf(a.Stdout, "issued a certificate to %s that expires at %s\n", c.DeviceID, certificateTime(c.NotAfter))
			return err
		})
	}
	return cmd
}

func newCARevokeCmd(a *cli.App) *cobra.Command {
	return newCARevocationCmd(a, http.MethodPut, "revoked", "revoked the certificates of %s\n", &cobra.Command{
		Use: "revoke DEVICE", Short: "Revoke a device's certificates, and block it from getting new ones",
		Long: "Revoke the certificates that the hub has issued to a device. The hub disconnects the device, and refuses its renewals and " +
			"registrations until you run \"gemello ca unrevoke\".",
		Example: "gemello ca revoke pump-7",
	})
}

func newCAUnrevokeCmd(a *cli.App) *cobra.Command {
	return newCARevocationCmd(a, http.MethodDelete, "lifted", "%s is not blocked now; if it was revoked, it must enroll again or get a certificate from \"gemello ca issue\"\n", &cobra.Command{
		Use: "unrevoke DEVICE", Short: "Lift a revocation, so that the device can get a new certificate",
		Long: "Lift the revocation of a device. Its old certificates stay revoked, but it can enroll again, or get a certificate " +
			"from \"gemello ca issue\".",
		Example: "gemello ca unrevoke pump-7",
	})
}

// newCARevocationCmd completes a command that changes a device's revocation. member names the device in
// the JSON output, and done is the format of the plain output.
func newCARevocationCmd(a *cli.App, method, member, done string, cmd *cobra.Command) *cobra.Command {
	f := cli.AddAdminFlags(a, cmd)
	cmd.Args, cmd.ValidArgsFunction = cobra.ExactArgs(1), a.Complete(cli.ListedDevices)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		call := cli.Call{
			Method: method,
			Path:   "/devices/" + url.PathEscape(args[0]) + "/revocation",
			JSON:   map[string]string{member: args[0]},
		}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, done, args[0])
			return err
		})
	}
	return cmd
}
