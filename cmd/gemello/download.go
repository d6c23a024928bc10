package main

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
	"github.com/gemello/gemello/sinks/encode"
)

// download is a request for a file that the node sends in the frames of package export.
type download struct {
	method, path string
	query        url.Values
	body         []byte

	format   string // of the output
	output   string // the value of --output
	name     string // a suggestion for the file's name, without its extension
	describe func(rows int64) string
	// report, if not nil, is called with the summary of a complete download.
	report func(summary []byte)
}

// fileFormat returns the format that --format names, or else the extension of --output, or else jsonl.
func fileFormat(flag, output string) (string, error) {
	name := strings.ToLower(cmp.Or(flag, strings.TrimPrefix(filepath.Ext(output), ".")))
	if flag == "" && (name == "" || name == "json" || name == "ndjson") {
		name = string(encode.JSONL)
	}
	if _, err := encode.ParseFormat(name); err != nil {
		return "", config.Usagef("%v with --format", err)
	}
	return name, nil
}

// check returns an error if the download would write binary data to a terminal.
func (d *download) check(a *app) error {
	if _, terminal := a.dataOutput(); terminal && d.output == "-" && d.format == string(encode.Parquet) {
		return config.Usagef("Parquet is a binary format; write it to a file with --output %s", shellQuote(d.name+".parquet"))
	}
	return nil
}

// save writes the file to standard output or to a new file, and its warnings to standard error.
func (f *adminFlags) save(ctx context.Context, c *adminClient, d *download) error {
	var status export.Status
	fill := func(w io.Writer) (err error) {
		status, err = f.receive(ctx, c, d, w)
		return err
	}
	var err error
	switch stdout, terminal := f.app.dataOutput(); {
	case d.output != "-":
		err = datadir.WriteNewFile(commandName(f.cmd), d.output, fill)
	case terminal:
		err = fill(printableLines(stdout, d.format))
	default:
		err = fill(stdout)
	}
	if err != nil {
		return err
	}
	if d.report != nil {
		d.report(status.Summary)
	}
	for _, w := range status.Warnings {
		fmt.Fprintf(f.app.stderr, "gemello: warning: %s\n", printable.Text(w.Message))
	}
	switch {
	case d.output == "-":
	case f.json:
		err = f.printJSON(map[string]any{"file": d.output, "rows": status.Rows})
	default:
		_, err = fmt.Fprintf(f.app.stdout, "%s: %s\n", d.output, d.describe(status.Rows))
	}
	return err
}

// receive copies the file from the node to w. If the format is a table, it converts JSON lines.
func (f *adminFlags) receive(ctx context.Context, c *adminClient, d *download, w io.Writer) (status export.Status, err error) {
	c = c.patient()
	defer c.Close()
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = errors.New("interrupted before the result was complete")
		}
	}()
	resp, err := c.Request(ctx, d.method, d.path, d.query, http.Header{"Accept": {export.FramesType}}, d.body)
	if err != nil {
		return status, err
	}
	defer resp.Body.Close()
	if d.format != formatTable {
		return export.ReadFrames(resp.Body, w, f.app.progress.bar)
	}
	t := &resultTable{out: w}
	if status, err = export.ReadFrames(resp.Body, &lineSplitter{visit: t.add}, f.app.progress.bar); err != nil {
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
