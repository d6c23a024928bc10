package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks/encode"
)

// Download is a request for a file that the node sends in the frames of package export.
type Download struct {
	Method, Path string
	Query        url.Values
	Body         []byte

	Format   string // of the output
	Output   string // the value of --output
	Name     string // a suggestion for the file's name, without its extension
	Describe func(rows int64) string
	// Report, if not nil, is called with the summary of a complete download.
	Report func(summary []byte)
}

// FileFormat returns the format that --format names, or else the extension of --output, or else jsonl.
func FileFormat(flag, output string) (string, error) {
	name := strings.ToLower(cmp.Or(flag, strings.TrimPrefix(filepath.Ext(output), ".")))
	if flag == "" && (name == "" || name == "json" || name == "ndjson") {
		name = string(encode.JSONL)
	}
	if _, err := encode.ParseFormat(name); err != nil {
		return "", config.Usagef("%v with --format", err)
	}
	return name, nil
}

// Check returns an error if the download would write binary data to a terminal.
func (d *Download) Check(a *App) error {
	if _, terminal := a.dataOutput(); terminal && d.Output == "-" && d.Format == string(encode.Parquet) {
		return config.Usagef("Parquet is a binary format; write it to a file with --output %s", shellword.Quote(d.Name+".parquet"))
	}
	return nil
}

// Save writes the file to standard output or to a new file, and its warnings to standard error.
func (f *AdminFlags) Save(ctx context.Context, c *AdminClient, d *Download) error {
	var status export.Status
	fill := func(w io.Writer) (err error) {
		status, err = f.receive(ctx, c, d, w)
		return err
	}
	var err error
	switch stdout, terminal := f.App.dataOutput(); {
	case d.Output != "-":
		err = datadir.WriteNewFile(CommandName(f.Cmd), d.Output, fill)
	case terminal && d.Format != FormatTable: // a table escapes its cells, and needs the width of the window
		err = fill(printableLines(stdout, d.Format))
	default:
		err = fill(stdout)
	}
	if err != nil {
		return err
	}
	if d.Report != nil {
		d.Report(status.Summary)
	}
	for _, w := range status.Warnings {
		PrintWrapped(f.App.Stderr, "gemello: warning: %s\n", printable.Text(w.Message))
	}
	switch {
	case d.Output == "-":
	case f.JSON:
		err = f.PrintJSON(map[string]any{"file": d.Output, "rows": status.Rows})
	default:
		_, err = fmt.Fprintf(f.App.Stdout, "%s: %s\n", d.Output, d.Describe(status.Rows))
	}
	return err
}

// receive copies the file from the node to w. If the format is a table, it converts JSON lines.
func (f *AdminFlags) receive(ctx context.Context, c *AdminClient, d *Download, w io.Writer) (status export.Status, err error) {
	c = c.Patient()
	defer c.Close()
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = errors.New("interrupted before the result was complete")
		}
	}()
	resp, err := c.Request(ctx, d.Method, d.Path, d.Query, http.Header{"Accept": {export.FramesType}}, d.Body)
	if err != nil {
		return status, err
	}
	defer resp.Body.Close()
	if d.Format != FormatTable {
		return export.ReadFrames(resp.Body, w, f.App.Progress.Bar)
	}
	t := &resultTable{out: w}
	if status, err = export.ReadFrames(resp.Body, &lineSplitter{visit: t.add}, f.App.Progress.Bar); err != nil {
		return status, err
	}
	return status, t.finish(status.Summary)
}

// printableLines returns a writer that keeps the text of devices from controlling a terminal.
func printableLines(w io.Writer, format string) io.Writer {
	return &lineSplitter{visit: func(line []byte) error {
		if format == string(encode.CSV) {
			line = []byte(printable.Text(strings.TrimSuffix(string(line), "\r")))
		}
		_, err := fmt.Fprintf(w, "%s\n", printable.JSON(line))
		return err
	}}
}

// lineSplitter is a writer that calls visit with each complete line, without its line feed.
type lineSplitter struct {
	visit   func(line []byte) error
	pending []byte
}

func (l *lineSplitter) Write(p []byte) (int, error) {
	for rest := p; ; {
		line, after, complete := bytes.Cut(rest, []byte("\n"))
		if l.pending = append(l.pending, line...); !complete {
			return len(p), nil
		}
		if err := l.visit(l.pending); err != nil {
			return 0, err
		}
		l.pending, rest = l.pending[:0], after
	}
}
