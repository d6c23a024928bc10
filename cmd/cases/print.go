package cases

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

// Bounds of what is printed of one output, and of one row.
const (
	maxShownRows = 10
	maxShownRow  = 300
	maxShownWhy  = 3
)

// Print says what differs, or why the case can't run. Of a case that passed it prints only the
// files that were written, input files without records, records that were refused unexpectedly,
// and that it compares nothing. The lines of console.log come first.
func (o *Outcome) Print(w io.Writer) error {
	var b bytes.Buffer
	o.printLogs(&b)
	switch {
	case o.Err != nil:
		fmt.Fprintf(&b, "cannot run: %s\n", o.Case)
		for _, line := range o.reasons() {
			fmt.Fprintf(&b, "  %s\n", line)
		}
	case !o.Passed():
		fmt.Fprintf(&b, "differs: %s\n", o.Case)
		for i := range o.Differences {
			o.difference(&b, &o.Differences[i])
		}
		if want := o.Case.Refused; want != nil && *want != o.Refused() {
			fmt.Fprintf(&b, "  %s rejected, expected %d\n", plural.Count(o.Refused(), "record"), *want)
		}
		o.putAside(&b, "rejected", o.Result.Refused)
		late := "sent to the late topic by a time policy"
		if o.Case.Rule != nil {
			late = "ignored because of the event time"
		}
		o.putAside(&b, late, o.Result.Late)
	default:
		for _, file := range o.Updated {
			fmt.Fprintf(&b, "written: %s\n", file)
		}
		for _, name := range slices.Sorted(maps.Keys(o.origins)) {
			if from := o.origins[name]; len(from.lines) == 0 && from.content.File != "" {
				fmt.Fprintf(&b, "passed with no records in %s: %s\n", from.content.File, o.Case)
			}
		}
		if o.Case.RunOnly {
			fmt.Fprintf(&b, "ran, but has no expected output to compare: %s\n", o.Case)
		}
		if n := o.Refused(); n > 0 && o.Case.Refused == nil {
			fmt.Fprintf(&b, "passed with %s rejected: %s\n", plural.Count(n, "record"), o.Case)
			o.putAside(&b, "rejected", o.Result.Refused)
		}
	}
	_, err := io.WriteString(w, printable.Lines(b.String()))
	return err
}

// reasons are the lines that say why a case can't run, with the places of the query.
func (o *Outcome) reasons() []string {
	var lines []string
	for _, f := range Findings(o.Err) {
		switch {
		case f.Line == 0:
			lines = append(lines, f.Message)
		case o.Case.QueryFile != "":
			lines = append(lines, fmt.Sprintf("%s:%d:%d: %s", o.Case.QueryFile, f.Line, f.Column, f.Message))
		default:
			lines = append(lines, fmt.Sprintf("query, line %d, column %d: %s", f.Line, f.Column, f.Message))
		}
	}
	return lines
}

func (o *Outcome) difference(b *bytes.Buffer, d *Difference) {
	if d.Misplaced > 0 {
		fmt.Fprintf(b, "  %s: the rows are correct but in a different order, starting at row %d\n", d.Output, d.Misplaced)
		fmt.Fprintf(b, "    - %s\n    + %s\n", shown(d.Pair.Want), shown(d.Pair.Got))
		return
	}
	missing, unexpected := d.Rows()
	fmt.Fprintf(b, "  %s: %s missing (-), %s unexpected (+)\n", d.Output, plural.Count(missing, "row"), plural.Count(unexpected, "row"))
	explained := 0
	why := func(row []byte) {
		if explained == maxShownWhy || d.Output == finalState {
			return
		}
		if text := o.Result.Why(d.Output, row); text != "" {
			explained++
			fmt.Fprintf(b, "      why: %s\n", text)
		}
	}
	left := maxShownRows
	for i := range d.Pairs {
		if left--; left < 0 {
			break
		}
		p := &d.Pairs[i]
		fmt.Fprintf(b, "    - %s\n    + %s\n      %s\n", shown(p.Want), shown(p.Got), columnsText(p.Columns))
		why(p.Want)
	}
	for _, list := range []struct {
		sign string
		rows [][]byte
	}{{"-", d.Missing}, {"+", d.Unexpected}} {
		for _, row := range list.rows {
			if left--; left < 0 {
				break
			}
			fmt.Fprintf(b, "    %s %s\n", list.sign, shown(row))
			why(row)
		}
	}
	if more := len(d.Pairs) + len(d.Missing) + len(d.Unexpected) - maxShownRows; more > 0 {
		fmt.Fprintf(b, "    and %d more\n", more)
	}
}

func columnsText(columns []Column) string {
	parts := make([]string, len(columns))
	for i, c := range columns {
		switch {
		case c.Got == nil:
			parts[i] = fmt.Sprintf("%s is missing, expected %s", c.Name, shown(c.Want))
		case c.Want == nil:
			parts[i] = fmt.Sprintf("%s is %s, but the expected row has no such column", c.Name, shown(c.Got))
		default:
			parts[i] = fmt.Sprintf("%s is %s, expected %s", c.Name, shown(c.Got), shown(c.Want))
		}
	}
	return strings.Join(parts, "; ")
}

// putAside prints records that are in no row, which is often why one is missing.
func (o *Outcome) putAside(b *bytes.Buffer, what string, list []trial.Refusal) {
	if len(list) == 0 {
		return
	}
	fmt.Fprintf(b, "  %s:\n", what)
	for i := range list {
		if i == maxShownRows {
			fmt.Fprintf(b, "    and %d more\n", len(list)-i)
			return
		}
		r := &list[i]
		text := r.Reason
		if r.Detail != "" {
			text += ": " + r.Detail
		}
		if r.OfStage() {
			fmt.Fprintf(b, "    a row of an earlier stage: %s\n", shown([]byte(text)))
			continue
		}
		fmt.Fprintf(b, "    record %d of %s: %s", r.Record+1, r.Source, shown([]byte(text)))
		if place := o.place(r); place != "" {
			fmt.Fprintf(b, " (%s)", place)
		}
		b.WriteByte('\n')
	}
}

func shown(row []byte) string {
	if len(row) > maxShownRow {
		return strings.ToValidUTF8(string(row[:maxShownRow]), "") + "…"
	}
	return string(row)
}
