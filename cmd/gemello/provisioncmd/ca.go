package provisioncmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/certificates/certificateapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/shellword"
)

const deviceCAPath = "/device-ca"

func NewCACmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("ca", "Manage the CA that issues certificates to devices",
		newCACreateCmd(a), newCAShowCmd(a), newCARotateCmd(a), newCACertificatesCmd(a), newCAIssueCmd(a), newCARevokeCmd(a), newCAUnrevokeCmd(a))
}

func newCACreateCmd(a *cli.App) *cobra.Command {
	return newCAStartCmd(a, deviceCAPath, &cobra.Command{
		Use: "create", Short: "Create the CA for devices, or import one from your PKI",
		Long: "Create the CA that issues certificates to devices. With --cert and --key, the hub uses an intermediate CA of your company's PKI " +
			"instead. The CA's key is stored encrypted, and is part of backups. The hub's server certificates have a separate CA; see \"gemello trust\".",
		Example: "gemello ca create\ngemello ca create --cert intermediate.pem --key intermediate.key",
	})
}

func newCARotateCmd(a *cli.App) *cobra.Command {
	return newCAStartCmd(a, deviceCAPath+"/rotate", &cobra.Command{
		Use: "rotate", Short: "Start a new CA, to which devices move as they renew",
		Long: "Start a new CA for devices. Devices move to it as they renew their certificates, and the old CA stays trusted until its last " +
			"certificate has expired. With --cert and --key, the new CA is an intermediate CA of your company's PKI.",
		Example: "gemello ca rotate\ngemello ca rotate --cert next.pem --key next.key",
	})
}

// newCAStartCmd completes a command that starts a CA by a request to path.
func newCAStartCmd(a *cli.App, path string, cmd *cobra.Command) *cobra.Command {
	f, fs := cli.AddAdminFlags(a, cmd), cmd.Flags()
	cert := fs.String("cert", "", "file with the certificate of an intermediate CA, and optionally its issuers")
	key := fs.String("key", "", "PEM file with the private key of that CA, unless --cert contains it")
	chain := fs.String("chain", "", "file with the issuers of that CA, unless --cert contains them")
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(*cobra.Command, []string) error {
		var body certificateapi.NewCA
		// An empty value, as from an unset variable, must not lead to a self-signed CA.
		if fs.Changed("cert") || fs.Changed("key") || fs.Changed("chain") {
			var err error
			if body, err = readCAFiles(*cert, *key, *chain); err != nil {
				return config.Usagef("%s: %v", cli.CommandName(cmd), err)
			}
		}

		var list certificateapi.CAs
		call := cli.Call{Method: http.MethodPost, Path: path, Body: body, Into: &list}
		return f.CallAndPrint(call, func() error {
			printCAWarnings(a, list.Warnings)
			return printCAs(a.Stdout, &list)
		})
	}
	return cmd
}

// warnWithoutCA tells an admin who has turned on issuing that the hub cannot issue yet.
func warnWithoutCA(ctx context.Context, f *cli.AdminFlags, cmd *cobra.Command, c *cli.AdminClient) {
	var list certificateapi.CAs
	// The change has succeeded, so a failure of this request is not worth reporting.
	if c.Call(ctx, http.MethodGet, deviceCAPath, nil, nil, nil, &list) == nil && len(list.CAs) == 0 {
		cli.PrintWrapped(f.App.Stderr, "warning: the hub has no CA for devices, so it cannot issue certificates yet; run \"%s\"\n", f.OnSameNode(shellword.Gemello("ca", "create")))
	}
}

func newCAShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show", Short: "Show the CA for devices, and the retired CAs that are still in use", Args: cobra.NoArgs,
		Example:     "gemello ca show\ngemello ca show --pem > device-ca.pem",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	asPEM := cmd.Flags().Bool("pem", false, "print only the certificates of the CAs, for other systems that should trust the devices")
	cmd.MarkFlagsMutuallyExclusive("pem", "json")
	cmd.RunE = func(*cobra.Command, []string) error {
		var list certificateapi.CAs
		call := cli.Call{Method: http.MethodGet, Path: deviceCAPath, Into: &list}
		return f.CallAndPrint(call, func() error {
			if len(list.CAs) == 0 {
				return fmt.Errorf("the hub has no CA for devices; create one with \"%s\"", f.OnSameNode(shellword.Gemello("ca", "create")))
			}
			printCAWarnings(a, list.Warnings)
			if !*asPEM {
				return printCAs(a.Stdout, &list)
			}
			for i := range list.CAs {
				if _, err := io.WriteString(a.Stdout, list.CAs[i].Certificate); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return cmd
}

func printCAWarnings(a *cli.App, warnings []string) {
	for _, w := range warnings {
		cli.PrintWrapped(a.Stderr, "warning: %s\n", config.OneLine(w))
	}
}

func printCAs(out io.Writer, list *certificateapi.CAs) error {
	w := cli.NewTable(out)
	for i := range list.CAs {
		ca := &list.CAs[i]
		state := ca.State
		if !ca.Until.IsZero() {
			state += ", trusted until " + certificateTime(ca.Until)
		}
		w.Printf("CA\t%s (%s)\nSubject\t%s\n", ca.ID, state, ca.Subject)
		if ca.Issuer != ca.Subject {
			w.Printf("Issuer\t%s\n", ca.Issuer)
		}
		devices := "unknown"
		if ca.Devices != nil {
			devices = strconv.FormatInt(*ca.Devices, 10)
		}
		w.Printf("SHA-256\t%s\nExpires\t%s\nDevices\t%s\nCRL\t%s\n\n", ca.Thumbprint, certificateTime(ca.NotAfter), devices, cmp.Or(ca.CRL, "-"))
	}
	if n := list.Counts; n != nil {
		w.Printf("Certificates: %d in use, %d expiring within 30 days, %d expired, %d revoked\n", n.Devices, n.Expiring, n.Expired, n.Revoked)
	}
	return w.Flush()
}

func certificateTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
