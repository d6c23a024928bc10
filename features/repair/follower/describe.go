package follower

import (
	"context"
	"slices"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// Describe adds their doubtful windows to pipelines, and a remark for each table of which a query would warn.
func (f *Follower) Describe(ctx context.Context, list []pipelineapi.Pipeline) {
	g := f.known.Graph()
	for i := range list {
		p := &list[i]
		for _, gap := range f.doubtsOf(new(f.o.Settings.Course(p.Name))) {
			p.Remarks = slices.Concat([]string{gap.Text + "; " + doubts.AcceptAdvice(p.Name)}, p.Remarks)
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
			describeTable(p, table)
		}
	}
}

func describeTable(p *pipelineapi.Pipeline, table doubts.Table) {
	table.Writers = slices.DeleteFunc(slices.Clone(table.Writers), func(w doubts.Writer) bool { return w.Pipeline != p.Name })

	// A list shows only the first remark, which must not be a mere note.
	if w, found := table.Warning(table.Reported(doubts.Selection{Ends: windows.AllTime()})); found {
		p.Remarks = slices.Concat([]string{w.Message}, p.Remarks)
	}

	for _, w := range table.Writers {
		for _, e := range w.Entries.Where(doubts.Entry.IsOpen) {
			shown := pipelineapi.DoubtfulWindows{
				Table: table.Topic, Device: e.Device, To: e.Ends.Last().Time().UTC(), State: string(e.State),
				Cause: string(e.Cause.Code), Obstacle: string(e.Obstacle.Code), Reason: table.Reason(e.Doubt),
				Pipeline: e.Pipeline, Remedy: string(e.Remedy()), Command: e.Command(),
			}
			if first := e.Ends.First(); first > 1 {
				shown.From = first.Time().UTC()
			}
			p.Doubts = append(p.Doubts, shown)
		}
	}
}
