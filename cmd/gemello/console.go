package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/datadir"
)

func newConsoleCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Print a sign-in link for the web console",
		Long: "Print a link that opens the web console and signs you in. The link works once and expires after ten minutes. " +
			"Keep it private: it signs in with the name and role of whoever created it, which is the admin unless --token-file has a user's secret.",
		Args:        cobra.NoArgs,
		Example:     "gemello console\ngemello console --data /var/lib/gemello",
		Annotations: readOnly(),
	}
	f := addAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.withClient(cmd, func(ctx context.Context, c *adminClient) error {
			link, err := c.consoleLink(ctx)
			if err != nil {
				return err
			}
			if f.json {
				return f.printJSON(link)
			}
			_, err = fmt.Fprintln(a.stdout, link.URL)
			return err
		})
	}
	return cmd
}

// consoleLink signs a browser in.
type consoleLink struct {
	URL     string    `json:"url"`
	Expires time.Time `json:"expires"`
}

// consoleLink has the node make a link. The code stands behind the #, which browsers send to
// nobody.
func (c *adminClient) consoleLink(ctx context.Context) (*consoleLink, error) {
	var made struct {
		Code    string
		Expires time.Time
	}
	if err := c.Call(ctx, "POST", "/sign-in-codes", nil, nil, nil, &made); err != nil {
		return nil, err
	}
	return &consoleLink{URL: c.URL() + "/#" + made.Code, Expires: made.Expires}, nil
}

// printConsoleLink tells a person who has started a node how to see it. The node is there
// without a link, too.
func printConsoleLink(ctx context.Context, w io.Writer, info *datadir.RunInfo, logger *slog.Logger) {
	if info.Admin == "" {
		return
	}
	f := &adminFlags{app: &app{}, admin: info.Admin, tokenFile: info.TokenFile, ca: info.CA}
	c, err := f.client()
	if err == nil {
		defer c.Close()
		var link *consoleLink
		if link, err = c.consoleLink(ctx); err == nil {
			fmt.Fprintf(w, "%s\nOpen this link to sign in to the web console. It works once and expires in ten minutes. For a new link, run: %s console --data %s\n",
				link.URL, selfCommand(), shellQuote(filepath.Dir(info.TokenFile)))
			return
		}
	}
	if ctx.Err() == nil {
		logger.Warn("cannot create a sign-in link for the web console; run gemello console to get one", "err", err)
	}
}

// terminal is where a person reads what the program says, nil if nobody does. A link must
// not stay in a file.
func (a *app) terminal() io.Writer {
	for _, w := range []io.Writer{a.stdout, a.stderr} {
		to := w
		if b, ok := w.(*besideProgress); ok {
			to = b.to
		}
		if isTerminal(to) {
			return w
		}
	}
	return nil
}
