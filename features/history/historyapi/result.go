package historyapi

import (
	"bufio"
	"context"
	"fmt"
	"io"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/spool"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/rows"
)

// result takes the rows of a query, and sends them in the requested format.
//
// Usually the rows wait in a spool until the query has succeeded. CSV and Parquet need their columns
// before the first row, and a plain HTTP client needs the true status and all warnings in the header.
// Only JSON lines for a client with frames are sent at once, so their size has no limit.
type result struct {
	run     *sqlRun
	w       *export.Response
	out     *bufio.Writer // writes to w
	spool   *spool.Spool  // nil if the rows are sent at once
	encoded bool          // the spool has a file instead of rows
	scanner rows.Scanner
	survey  *encode.Survey
	names   columnNames
}

func newResult(ctx context.Context, run *sqlRun, w *export.Response) *result {
	r := &result{
		run: run, w: w, out: bufio.NewWriterSize(endingWriter{ctx, w}, sendChunk),
		survey: encode.NewSurvey(run.format, run.declaredColumns()), names: newColumnNames(run.query.Columns),
	}
	if run.format != encode.JSONL || !w.Framed() {
		r.spool = r.newSpool(ctx, run.grant.ResultDisk)
	}
	return r
}

// spoolMemory is how much of a result stays in memory. Such results need no disk space.
const spoolMemory = 1 << 20

// newSpool returns a spool whose file may have limit bytes.
func (r *result) newSpool(ctx context.Context, limit int64) *spool.Spool {
	return spool.New(ctx, spool.Options{
		Memory: spoolMemory, Dir: r.run.grant.Dir, Disk: r.run.grant.Disk, Quota: spool.Limit(limit),
		Full: fmt.Errorf("the result is larger than the %s that the node has room for; select fewer rows, free some disk space, or use gemello sql --format jsonl, which has no such limit%.0w",
			disk.Size(limit+spoolMemory), rest.ErrQueryLimit),
	})
}

func (r *result) hasColumns() bool {
	return r.run.format == encode.CSV || r.run.format == encode.Parquet
}

// add takes one row, which is a JSON object.
func (r *result) add(row []byte) error {
	if r.run.query.Star || r.hasColumns() {
		members, err := r.split(row)
		if err != nil {
			return err
		}
		if r.run.query.Star {
			r.names.add(members)
		}
		if r.hasColumns() {
			r.survey.Add(members)
		}
	}
	if r.spool != nil {
		return r.spool.Add(row)
	}
	return r.writeLine(row)
}

func (r *result) split(row []byte) ([]rows.Member, error) {
	members, err := r.scanner.Scan(row, rows.Sender{})
	if err != nil {
		return nil, fmt.Errorf("cannot split a row of the result into columns: %w; select its fields by name%.0w", err, rest.ErrSQL)
	}
	return members, nil
}

func (r *result) writeLine(row []byte) error {
	_, _ = r.out.Write(row) // the next write returns the error again
	return r.out.WriteByte('\n')
}

// endRows takes the outcome of the query. It returns the bytes that the result has written to disk, and the
// error of the query or of keeping its last rows.
func (r *result) endRows(outcome error) (spilled int64, err error) {
	if r.spool == nil {
		return 0, outcome
	}
	err = r.spool.Finish(outcome)
	return r.spool.FileSize(), err
}

// finish sends what is left of the result, after the query has succeeded.
func (r *result) finish(ctx context.Context, summary Summary) (err error) {
	switch {
	case r.spool == nil:
	case r.encoded:
		_, err = io.Copy(r.out, r.spool)
	case r.hasColumns():
		err = r.writeTable(ctx, r.out)
	case r.run.format == formatJSON:
		err = r.writeJSON(ctx, summary)
	default:
		err = r.each(ctx, r.writeLine)
	}
	if err != nil {
		return err
	}
	return r.out.Flush()
}

// each visits the rows of the spool, and leaves the CPU to other work in between.
func (r *result) each(ctx context.Context, visit func(row []byte) error) error {
	var buffer []byte
	for count := 1; ; count++ {
		row, ok, err := r.spool.Next(buffer)
		if !ok {
			return err
		}
		if count%paceRows == 0 {
			if err := r.run.grant.Pace(ctx); err != nil {
				return err
			}
		}
		if err := visit(row); err != nil {
			return err
		}
		buffer = row
	}
}

// encodeAhead replaces the rows with the finished file, so that the download needs no encoder. The
// file takes the disk space that the query had for sorting.
func (r *result) encodeAhead(ctx context.Context) error {
	file := r.newSpool(ctx, r.run.grant.SortDisk)
	err := file.Finish(r.writeTable(ctx, file))
	r.spool.Close()
	r.spool, r.encoded = file, true
	return err
}

func (r *result) writeTable(ctx context.Context, w io.Writer) error {
	encoder := r.run.format.NewEncoder(w, r.survey.Columns())
	err := r.each(ctx, func(row []byte) error {
		members, err := r.split(row)
		if err != nil {
			return err
		}
		return encoder.Write(members)
	})
	if err != nil {
		return err
	}
	return encoder.Close()
}

// writeJSON writes the summary, the warnings and then the rows, with one row on each line. A
// bufio.Writer keeps its first error, so only the last write of each step is checked.
func (r *result) writeJSON(ctx context.Context, summary Summary) error {
	head := rest.Marshal(struct {
		Summary
		Warnings []warning.Coded `json:"warnings"`
	}{summary, r.w.Warnings()})
	_, _ = r.out.Write(head[:len(head)-1])
	_, _ = r.out.WriteString(`,"rows":[`)
	separator := "\n"
	err := r.each(ctx, func(row []byte) error {
		_, _ = r.out.WriteString(separator)
		separator = ",\n"
		_, err := r.out.Write(row)
		return err
	})
	if err == nil {
		_, err = r.out.WriteString("]}\n")
	}
	return err
}

func (r *result) close() {
	if r.spool != nil {
		r.spool.Close()
	}
}

// The limits on the names that SELECT * adds to the columns of a summary, because devices choose
// these names. The rows keep all of their members.
const (
	maxNames     = 1000
	maxNameBytes = 128 << 10
)

// columnNames lists the columns of a result in the order in which they first appear.
type columnNames struct {
	list  []string
	known map[string]bool
	bytes int
}

func newColumnNames(declared []string) columnNames {
	n := columnNames{list: append([]string{}, declared...), known: map[string]bool{}}
	for _, name := range declared {
		n.known[name] = true
	}
	return n
}

func (n *columnNames) add(row []rows.Member) {
	for i := range row {
		if name := row[i].Name; !n.known[string(name)] && len(n.list) < maxNames && n.bytes+len(name) <= maxNameBytes {
			n.list, n.known[string(name)], n.bytes = append(n.list, string(name)), true, n.bytes+len(name)
		}
	}
}
