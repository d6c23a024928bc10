package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/warning"
)

// AdminFlags are the flags of every command that talks to a node.
type AdminFlags struct {
	App              *App
	Admin, TokenFile string
	Data, CA         string
	JSON             bool
	DryRun           bool // see AddDryRun
	positions        positionFlags
	conditions       []givenCondition // see WarnAbout

	Cmd   *cobra.Command // nil if the fields above were not set from a command line
	found bool           // FindNode has replaced the default data directory
	quiet bool           // do not report which node FindNode chose
}

// DataVariable is the environment variable that replaces --data.
const DataVariable = config.EnvPrefix + "DATA"

// AddAdminFlags declares them on a command.
func AddAdminFlags(a *App, cmd *cobra.Command) *AdminFlags {
	f := &AdminFlags{App: a, Cmd: cmd}
	fs := cmd.Flags()
	fs.StringVar(&f.Admin, "admin", "", "URL of a remote node's admin listener; requires --token-file or gemello login")
	fs.StringVar(&f.TokenFile, "token-file", "", "file that contains a user's secret or the admin token")
	fs.StringVar(&f.Data, "data", f.defaultData(), "data directory of a node running on this machine")
	fs.StringVar(&f.CA, "ca", "", "PEM file with the CA certificate to trust")
	fs.BoolVar(&f.JSON, "json", false, "print the output as JSON")
	return f
}

// OnSameNode adds to an advised command the flags by which this command has found its node.
func (f *AdminFlags) OnSameNode(c shellword.Command) shellword.Command {
	for _, name := range []string{"data", "admin", "token-file", "ca"} {
		if flag := f.Cmd.Flags().Lookup(name); flag.Changed {
			c = c.With("--"+name, flag.Value.String())
		}
	}
	return c
}

func (f *AdminFlags) defaultData() string {
	if d, ok := f.App.LookupEnv(DataVariable); ok {
		return d
	}
	return config.Default().Data
}

// AdminClient is the client of the node that the flags select. Commands add the calls
// that they share as methods.
type AdminClient struct {
	*client.Client
	// Run is set if the node was found through its data directory.
	Run *datadir.RunInfo
}

// ClientTLS trusts the CA file, or the system's roots without one.
func ClientTLS(ca string) (*tls.Config, error) {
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

// Patient returns a client without a timeout, for calls that return only when their
// work is done.
func (c *AdminClient) Patient() *AdminClient {
	return &AdminClient{Client: c.WithoutTimeout(), Run: c.Run}
}

// WithClient runs a command's body with a client that is closed after it.
func (f *AdminFlags) WithClient(cmd *cobra.Command, body func(context.Context, *AdminClient) error) error {
	ctx, stop := f.App.Interruptible(cmd.Context())
	defer stop()
	c, err := f.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	warnings := f.CheckConditions(ctx, c) // first, because a job may change the twins that it selects
	if err := body(ctx, c); err != nil {
		return err
	}
	if warnings != "" {
		PrintWrapped(f.App.Stderr, "%s", warnings)
	}
	return f.printPosition()
}

// PrintJSON writes any value indented.
func (f *AdminFlags) PrintJSON(v any) error {
	b, err := json.MarshalIndent(f.withPosition(v), "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f.App.Stdout, "%s\n", printable.JSON(b))
	return err
}

// DeleteNamed deletes what path is the place of and says so.
func (f *AdminFlags) DeleteNamed(path, name string) error {
	return f.DeleteNamedWith(path, nil, name)
}

// DeleteNamedWith is DeleteNamed with query parameters.
func (f *AdminFlags) DeleteNamedWith(path string, q url.Values, name string) error {
	return f.CallAndPrint(f.deletion(path, q, name))
}

// deletion returns the call that deletes an object, and the function that confirms it.
func (f *AdminFlags) deletion(path string, q url.Values, name string) (Call, func() error) {
	call := Call{Method: http.MethodDelete, Path: path, Query: q, JSON: map[string]string{"deleted": name}}
	return call, func() error {
		_, err := fmt.Fprintf(f.App.Stdout, "deleted %s\n", name)
		return err
	}
}

// PrintRaw writes JSON as it was answered, indented.
func (f *AdminFlags) PrintRaw(raw json.RawMessage) error {
	raw, err := f.rawWithPosition(raw)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if err := json.Indent(&b, raw, "", "  "); err != nil {
		return err
	}
	b.WriteByte('\n')
	_, err = f.App.Stdout.Write(printable.JSON(b.Bytes()))
	return err
}

// noteResponse keeps the log positions of a response, and prints its warnings about a change.
func (f *AdminFlags) noteResponse(h http.Header) {
	f.positions.note(h)
	var warnings []warning.Coded
	_ = json.Unmarshal([]byte(h.Get(export.HeaderWarnings)), &warnings) // most responses have no such header
	if len(warnings) == 0 || (warnings[0].Code != api.TagWarning && warnings[0].Code != export.LostInput) {
		return
	}
	for _, w := range warnings { // the last warning may count those that had no room
		f.App.Warn(config.OneLine(w.Message))
	}
}

// CreateOnly returns the header that keeps a PUT from replacing an existing object.
func CreateOnly() http.Header { return http.Header{"If-None-Match": {"*"}} }
