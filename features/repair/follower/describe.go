package follower

import (
	"context"
	"slices"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/remark"
)

// Describe adds their doubtful windows to pipelines, and a remark for each table of which a query would warn.
func (f *Follower) Describe(ctx context.Context, list []pipelineapi.Pipeline) {
	g := f.known.Graph()
	for i := range list {
		p := &list[i]
		for _, gap := range f.doubtsOf(new(f.o.Settings.Course(p.Name))) {
			text := gap.Text + "; " + doubts.AcceptAdvice(p.Name)
			p.Remarks = slices.Concat([]string{text}, p.Remarks)
			code, message := doubts.RestoredRows, "a restore from a backup has put rows or the state of actors in doubt"
			if gap.Upgrade {
				code, message = doubts.OutdatedRows, "earlier rows may be wrong, because an upgrade has corrected the query or its time zone"
			}

			p.Problems = warning.Merge(p.Problems, warning.Problem{
				Code: code, Subject: remark.Subject(p.Name), Severity: warning.Major, Affected: 1, Details: []string{text},
				Message: message,
				Action:  "check them, and run '" + shellword.Gemello("pipeline", "repair").Operands(p.Name).With("--accept").String() + "'",
			})
			p.AwaitsAccept = true
		}

		stored := g.Pipeline(p.Name)
		if stored == nil {
			continue
		}

		for _, o := range stored.Outputs {
			table, err := f.Of(ctx, o.Topic)
			if err != nil {
				p.Remarks = append(p.Remarks, err.Error())
				return
			}
			describeTable(p, table, g)
		}
	}
}

func describeTable(p *pipelineapi.Pipeline, table doubts.Table, g *graph.Graph) {
	table.Writers = slices.DeleteFunc(slices.Clone(table.Writers), func(w doubts.Writer) bool { return w.Pipeline != p.Name })

	// A list shows only the first remark, which must not be a mere note.
	reported := table.Reported(doubts.Selection{Ends: windows.AllTime()})
	if w, found := table.Warning(reported); found {
		p.Remarks = slices.Concat([]string{w.Message}, p.Remarks)
	}

	// A doubt from further up the chain is the problem of that pipeline, whose repair goes on down the chain.
	own := reported.Where(func(e doubts.Entry) bool { return e.Pipeline == p.Name || g.Pipeline(e.Pipeline) == nil })
	if problem, found := table.Problem(p.Name, own); found {
		p.Problems = warning.Merge(p.Problems, problem)
	}

	for _, w := range table.Writers {
		for _, e := range w.Entries.Where(doubts.Entry.IsOpen) {
			shown := pipelineapi.DoubtfulWindows{
				Table: table.Topic, Device: e.Device, To: e.Ends.Last().Time().UTC(), State: string(e.State),
				Cause: string(e.Cause.Code), Obstacle: string(e.Obstacle.Code), Reason: table.Reason(e.Doubt),
				Pipeline: e.Pipeline, Remedy: string(e.Remedy()), Command: e.Command().String(),
			}
			if first := e.Ends.First(); first > 1 {
				shown.From = first.Time().UTC()
			}
			p.Doubts = append(p.Doubts, shown)
		}
	}
}
