package cli

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/gemello/gemello/hub/datadir"
)

// consoleLink signs a browser in.
type consoleLink struct {
	URL     string    `json:"url"`
	Expires time.Time `json:"expires"`
}

// ConsoleLink has the node make a link. The code stands behind the #, which browsers send to
// nobody.
func (c *AdminClient) ConsoleLink(ctx context.Context) (*consoleLink, error) {
	var made struct {
		Code    string
		Expires time.Time
	}
	if err := c.Call(ctx, "POST", "/sign-in-codes", nil, nil, nil, &made); err != nil {
		return nil, err
	}
	return &consoleLink{URL: c.URL() + "/#" + made.Code, Expires: made.Expires}, nil
}

// PrintConsoleLink tells a person who has started a node how to see it. The node is there
// without a link, too.
func PrintConsoleLink(ctx context.Context, w io.Writer, info *datadir.RunInfo, logger *slog.Logger) {
	if info.Admin == "" {
		return
	}
	f := &AdminFlags{App: &App{}, Admin: info.Admin, TokenFile: info.TokenFile, CA: info.CA}
	c, err := f.Client()
	if err == nil {
		defer c.Close()
		var link *consoleLink
		if link, err = c.ConsoleLink(ctx); err == nil {
			fmt.Fprintf(w, "%s\nOpen this link to sign in to the web console. It works once and expires in ten minutes. For a new link, run: %s\n",
				link.URL, Self("console", "--data", filepath.Dir(info.TokenFile)))
			return
		}
	}
	if ctx.Err() == nil {
		logger.Warn("cannot create a sign-in link for the web console; run gemello console to get one", "err", err)
	}
}
