package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/textfile"
)

// adminFlags are the flags of every command that talks to a node.
type adminFlags struct {
	app              *app
	admin, tokenFile string
	data, ca         string
	json             bool
	positions        positionFlags
	conditions       []givenCondition // see warnAbout

	cmd   *cobra.Command // nil if the fields above were not set from a command line
	found bool           // findNode has replaced the default data directory
	quiet bool           // do not report which node findNode chose
}

// dataVariable is the environment variable that replaces --data.
const dataVariable = config.EnvPrefix + "DATA"

// addAdminFlags declares them on a command.
func addAdminFlags(a *app, cmd *cobra.Command) *adminFlags {
	f := &adminFlags{app: a, cmd: cmd}
	fs := cmd.Flags()
	fs.StringVar(&f.admin, "admin", "", "URL of a remote node's admin listener; requires --token-file or gemello login")
	fs.StringVar(&f.tokenFile, "token-file", "", "file that contains a user's secret or the admin token")
	fs.StringVar(&f.data, "data", f.defaultData(), "data directory of a node running on this machine")
	fs.StringVar(&f.ca, "ca", "", "PEM file with the CA certificate to trust")
	fs.BoolVar(&f.json, "json", false, "print the output as JSON")
	return f
}

// sameNode returns the flags by which a further command finds the node of this one.
func (f *adminFlags) sameNode(cmd *cobra.Command) string {
	var b strings.Builder
	for _, name := range []string{"data", "admin", "token-file", "ca"} {
		if flag := cmd.Flags().Lookup(name); flag.Changed {
			fmt.Fprintf(&b, " --%s %s", name, shellQuote(flag.Value.String()))
		}
	}
	return b.String()
}

func (f *adminFlags) defaultData() string {
	if d, ok := f.app.lookupEnv(dataVariable); ok {
		return d
	}
	return config.Default().Data
}

// adminClient is the client of the node that the flags select. Commands add the calls
// that they share as methods.
type adminClient struct {
	*client.Client
	// run is set if the node was found through its data directory.
	run *datadir.RunInfo
}

// clientTLS trusts the CA file, or the system's roots without one.
func clientTLS(ca string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca == "" {
		return c, nil
	}
	pool, err := textfile.LoadPool(ca)
	if err != nil {
		return nil, config.Usagef("cannot load the CA certificate: %v; set --ca to a PEM file", err)
	}
	c.RootCAs = pool
	return c, nil
}

// patient returns a client without a timeout, for calls that return only when their
// work is done.
func (c *adminClient) patient() *adminClient {
	return &adminClient{Client: c.WithoutTimeout(), run: c.run}
}

// withClient runs a command's body with a client that is closed after it.
func (f *adminFlags) withClient(cmd *cobra.Command, body func(context.Context, *adminClient) error) error {
	ctx, stop := interruptible(cmd.Context())
	defer stop()
	c, err := f.client()
	if err != nil {
		return err
	}
	defer c.Close()
	warnings := f.checkConditions(ctx, c) // first, because a job may change the twins that it selects
	if err := body(ctx, c); err != nil {
		return err
	}
	if warnings != "" {
		fmt.Fprint(f.app.stderr, warnings)
	}
	return f.printPosition()
}

// printJSON writes any value indented.
func (f *adminFlags) printJSON(v any) error {
	b, err := json.MarshalIndent(f.withPosition(v), "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f.app.stdout, "%s\n", printable.JSON(b))
	return err
}

// deleteNamed deletes what path is the place of and says so.
func (f *adminFlags) deleteNamed(cmd *cobra.Command, path, name string) error {
	return f.deleteNamedWith(cmd, path, nil, name)
}

// deleteNamedWith is deleteNamed with query parameters.
func (f *adminFlags) deleteNamedWith(cmd *cobra.Command, path string, q url.Values, name string) error {
	return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
		if err := c.Call(ctx, "DELETE", path, q, nil, nil, nil); err != nil {
			return err
		}
		if f.json {
			return f.printJSON(map[string]string{"deleted": name})
		}
		_, err := fmt.Fprintf(f.app.stdout, "deleted %s\n", name)
		return err
	})
}

// printRaw writes JSON as it was answered, indented.
func (f *adminFlags) printRaw(raw json.RawMessage) error {
	raw, err := f.rawWithPosition(raw)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if err := json.Indent(&b, raw, "", "  "); err != nil {
		return err
	}
	b.WriteByte('\n')
	_, err = f.app.stdout.Write(printable.JSON(b.Bytes()))
	return err
}
