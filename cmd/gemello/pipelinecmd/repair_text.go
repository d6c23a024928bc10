package pipelinecmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/remark"
)

// print writes the warnings of a request that has ended, and its result unless the command prints JSON.
func (c repairCommand) print(r *pipelineapi.Repair) error {
	for _, kept := range r.Kept {
		fmt.Fprintf(c.App.Stderr, "%s: warning: %s\n", c.name, config.OneLine(kept.Text()))
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(c.App.Stderr, "%s: %s\n", c.name, remark.Labeled(config.OneLine(warning)))
	}
	if c.JSON {
		return nil
	}

	if !r.OpenFrom.IsZero() && !r.DryRun {
		fmt.Fprintf(c.App.Stderr, "%s: the windows that end at %s or later are still open; the hub repairs them when they close\n", c.name, r.OpenFrom.Format(time.RFC3339))
	}
	if _, err := fmt.Fprintf(c.App.Stdout, "%s: %s\n", c.name, summaryOf(r)); err != nil {
		return err
	}
	return printTotals(c.App.Stdout, r.Totals)
}

// printOtherRemedies names the doubts that a repair of this pipeline cannot end, because another command comes first.
func (c repairCommand) printOtherRemedies(ctx context.Context) {
	var p pipelineapi.Pipeline
	if c.client.Call(ctx, "GET", pipelinePath(c.name), nil, nil, nil, &p) != nil {
		return // the repair itself has ended, and queries still warn
	}

	named := map[string]bool{}
	for _, d := range p.Doubts {
		comesFirst := d.Remedy == string(doubts.Reread) || (d.Pipeline != c.name && d.Remedy == string(doubts.Repair))
		if comesFirst && !named[d.Command] {
			named[d.Command] = true
			fmt.Fprintf(c.App.Stderr, "%s: warning: some rows stay %s, because %s; first run '%s'\n", c.name, d.State, config.OneLine(d.Reason), d.Command)
		}
	}
}

func summaryOf(r *pipelineapi.Repair) string {
	hadNothing := r.State == pipelineapi.RepairDone && r.From.Equal(r.To)
	switch {
	case r.AcceptedRestore:
		return "accepted the effects of the restore or the upgrade; the rows and the state of actors stay as they are"
	case r.Accept && r.Accepted > 0:
		return "accepted " + plural.Count(r.Accepted, "range") + " of windows; their rows stay as they are"
	case r.Accept && hadNothing:
		return "no window needs to be accepted"
	case r.Doubtful && hadNothing:
		return "no window needs a repair; to compute a range anyway, add --from"
	}
	return repairedRows(&r.RepairResult, r.DryRun)
}

func printTotals(out io.Writer, totals []pipelineapi.ColumnTotal) error {
	if len(totals) == 0 {
		return nil
	}

	w := cli.NewTable(out)
	w.Printf("  TABLE\tCOLUMN\tTOTAL BEFORE\tTOTAL AFTER\n")
	for _, t := range totals {
		w.Printf("  %s\t%s\t%s\t%s\n", t.Table, config.OneLine(t.Column), totalText(t.Before), totalText(t.After))
	}
	return w.Flush()
}

// totalText leaves out the digits that only the order of the additions decides.
func totalText(total float64) string {
	const digits = 13
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(total, 'g', digits, 64), 64) // a formatted number parses
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// maxShownDoubts is how many ranges of doubtful windows get a line each.
const maxShownDoubts = 20

// doubtLines describes the doubtful windows of a pipeline, for the table of "pipeline show".
func doubtLines(p *pipelineapi.Pipeline) (lines [][2]string) {
	// Each late reading of an open window is pending until the window closes, and a note has their number.
	isOfOpenWindow := func(d pipelineapi.DoubtfulWindows) bool {
		return d.State == string(doubts.Pending) && d.From.After(time.Now())
	}
	listed := slices.DeleteFunc(slices.Clone(p.Doubts), isOfOpenWindow)

	for _, d := range listed[:min(len(listed), maxShownDoubts)] {
		ends := "by " + d.To.Format(time.RFC3339)
		switch {
		case d.From.Equal(d.To):
			ends = "at " + d.To.Format(time.RFC3339)
		case !d.From.IsZero():
			ends = "from " + d.From.Format(time.RFC3339) + " to " + d.To.Format(time.RFC3339)
		}

		text := fmt.Sprintf("%s, %s, windows that end %s: %s", d.Table, cmp.Or(d.Device, "all devices"), ends, d.Reason)
		lines = append(lines, [2]string{d.State, config.OneLine(text)})
	}

	if more := len(listed) - maxShownDoubts; more > 0 {
		lines = append(lines, [2]string{"doubtful", plural.Count(more, "more range") + "; --json lists all"})
	}
	return lines
}

func repairedRows(r *pipelineapi.RepairResult, dryRun bool) string {
	verb := "changed"
	if dryRun {
		verb = "would change"
	}
	text := fmt.Sprintf("%s %s (%d added, %d corrected, %d withdrawn), %d unchanged",
		plural.Count(r.Added+r.Changed+r.Withdrawn, "row"), verb, r.Added, r.Changed, r.Withdrawn, r.Unchanged)
	var kept int64
	for _, k := range r.Kept {
		kept += k.Rows
	}
	if kept > 0 {
		text += fmt.Sprintf(", %d kept", kept)
	}
	if r.Incomplete > 0 {
		text += fmt.Sprintf(", %d marked as incomplete", r.Incomplete)
	}
	if r.Emptied > 0 {
		text += ", " + plural.Count(r.Emptied, "value") + " emptied"
	}
	return text
}

// repairNotes describe the pending repairs of a pipeline. The remarks have their problems.
func repairNotes(p *pipelineapi.Pipeline) (notes []string) {
	s := p.Repairs
	if s == nil {
		return nil
	}
	for _, r := range s.Requests {
		if r.State == pipelineapi.RepairRunning {
			notes = append(notes, fmt.Sprintf("the repair from %s is %d%% done", r.From.Format(time.RFC3339), r.Percent))
		}
	}
	if s.Due > 0 {
		notes = append(notes, "repairing "+plural.Count(s.Due, "range")+" of windows")
	}
	return notes
}

// openRepairNotes describe the repairs that wait for their windows to close, which is too usual for the list.
func openRepairNotes(p *pipelineapi.Pipeline) []string {
	if p.Repairs == nil || p.Repairs.Open == 0 {
		return nil
	}
	return []string{plural.Count(p.Repairs.Open, "range") + " of open windows will be repaired after closing"}
}

// repairsOf sums up the automatic repairs of a pipeline, or returns "" for none.
func repairsOf(p *pipelineapi.Pipeline) string {
	s := p.Repairs
	if s == nil || s.Repairs == 0 {
		return ""
	}
	return fmt.Sprintf("%s, last at %s: %s", plural.Count(s.Repairs, "time"), clockText(s.Newest), repairedRows(&s.RepairResult, false))
}
