package accesscmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/shellword"
)

func NewTrustCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:         "trust",
		Short:       "Show how to make clients trust the hub's certificate",
		Args:        cobra.NoArgs,
		Example:     "gemello trust",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		ca, hosts := f.CA, []string(nil)
		if ca == "" {
			r, err := f.FindNode()
			if err != nil {
				return err
			}
			ca, hosts = r.CA, r.Hostnames
		}
		if ca == "" {
			if f.JSON {
				return f.PrintJSON(map[string]any{"ca": nil, "hostnames": hosts})
			}
			_, err := fmt.Fprintln(a.Stdout, "This hub uses the certificate set in tls.cert, and tls.ca is not set. If a public CA issued that certificate, clients need no setup.")
			return err
		}
		ca = datadir.Absolute(ca)
		if _, err := os.Stat(ca); err != nil {
			return config.Usagef("cannot find the CA certificate: %v; set --ca to a PEM file", err)
		}
		steps := trustSteps(ca)
		if f.JSON {
			return f.PrintJSON(map[string]any{"ca": ca, "hostnames": hosts, "steps": steps})
		}
		return printTrust(a.Stdout, ca, steps)
	}
	return cmd
}

// trustStep is what to do for one kind of client.
type trustStep struct {
	For   string   `json:"for"`
	Lines []string `json:"lines"`
}

// trustSteps lists what each SDK and system needs; ca is an absolute path.
func trustSteps(ca string) []trustStep {
	q := shellword.Quote(ca)
	name := "gemello-ca"
	return []trustStep{
		{"Node.js (azure-iot-device, azure-iothub)", []string{
			"export NODE_EXTRA_CA_CERTS=" + q,
			"or, in device code: client.setOptions({ ca: require('fs').readFileSync('" + ca + "', 'utf8') })",
		}},
		{"Python (azure-iot-device)", []string{
			"IoTHubDeviceClient.create_from_connection_string(cs, server_verification_cert=open('" + ca + "').read())",
		}},
		{"Python (azure-iot-hub and others)", []string{
			"for requests and ssl: export SSL_CERT_FILE=" + q + " REQUESTS_CA_BUNDLE=" + q,
			"for libraries that only use certifi: cat " + q + ` >> "$(python3 -m certifi)"`,
		}},
		{"Java", []string{
			`keytool -importcert -noprompt -alias ` + name + ` -file ` + q + ` -keystore "$JAVA_HOME/lib/security/cacerts" -storepass changeit`,
			"the host name must contain a dot, so use 127.0.0.1 or a fully qualified name instead of localhost",
		}},
		{"C# and .NET", []string{
			".NET uses the system's certificate store; see Debian, RHEL, macOS or Windows below",
			"on Linux you can also use: export SSL_CERT_FILE=" + q,
		}},
		{"C (azure-iot-sdk-c, mbedTLS and others)", []string{
			"IoTHubDeviceClient_SetOption(client, OPTION_TRUSTED_CERT, pem)   // pem is the content of the CA file",
			"Mbed TLS (ESP32) rejects the CA file of earlier gemello versions with -0x2562, so install the current file",
			"Mbed TLS 2.28 cannot verify an IP address, so connect to a DNS name that is listed in hostnames",
		}},
		{"Go, curl, openssl, mosquitto", []string{
			"export SSL_CERT_FILE=" + q,
			"curl --cacert " + q + " …    openssl s_client -CAfile " + q + " …    mosquitto_pub --cafile " + q + " …",
		}},
		{"Debian, Ubuntu", []string{
			// It wants one certificate a file; the first is for all that a system runs.
			"sudo openssl x509 -in " + q + " -out /usr/local/share/ca-certificates/" + name + ".crt && sudo update-ca-certificates",
		}},
		{"RHEL, Fedora", []string{
			"sudo cp " + q + " /etc/pki/ca-trust/source/anchors/" + name + ".pem && sudo update-ca-trust",
		}},
		{"macOS", []string{
			"sudo security add-trusted-cert -d -r trustRoot -k /Library/Keychains/System.keychain " + q,
		}},
		{"Windows", []string{
			`certutil -addstore -f Root "` + filepath.Clean(ca) + `"   (run as administrator)`,
		}},
		{"Firmware with a fixed list of root certificates", []string{
			"such firmware cannot trust another CA, so give the hub a host name in your own domain",
			"and a certificate from a CA on that list (set tls.cert and tls.key)",
		}},
	}
}

func printTrust(w io.Writer, ca string, steps []trustStep) error {
	if _, err := fmt.Fprintf(w, "The hub's CA certificate is %s\nA CA that the hub has generated is limited to the hub's host names and loopback addresses.\nMbed TLS does not enforce that limit.\n", ca); err != nil {
		return err
	}
	for _, s := range steps {
		if _, err := fmt.Fprintf(w, "\n%s\n", s.For); err != nil {
			return err
		}
		for _, l := range s.Lines {
			if _, err := fmt.Fprintf(w, "  %s\n", l); err != nil {
				return err
			}
		}
	}
	return nil
}
