package pipelines

import (
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/hopping"
	"github.com/gemello/gemello/windows/keyed"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// newStage makes the stage of a node, without state. It returns nil for a node that keeps no state.
func (n *node) newStage(storage stage.Storage) (stage.Stage, error) {
	if n.query.Operator == nil && n.query.Window != nil { // a tumbling or hopping window
		return hopping.New(n.hoppingOptions(storage))
	}
	if op, ok := n.query.Operator.(sql.Deduplicate); ok {
		return &sieve{n, rowstore.NewReorder(storage.Part('r')), rowstore.NewSeen(storage.Part('k'), op.Within)}, nil
	}
	if op := n.query.Actor(); op != nil {
		storage.Work = n.pipeline.actor.work
		return actor.New(op, storage, n.pipeline.actor), nil
	}
	if _, ok := n.query.Operator.(*sql.Match); ok {
		// One row can cost as much as thousands of records, which the pipeline's load must show.
		storage.Work = func() error {
			n.pipeline.figures.Work++
			return n.pipeline.work()
		}
	}
	if window := n.window(); window != n.query.Window {
		former := *n.query
		former.Window = window
		return execution.NewStage(&former, n.env, storage, n)
	}
	return execution.NewStage(n.query, n.env, storage, n)
}

func (n *node) hoppingOptions(storage stage.Storage) hopping.Options {
	return hopping.Options{
		Windows: n.pipeline.windowOptions(n), Storage: storage, Emit: n.Result,
		Refuse:  func(row *stage.Row, aggregates uint64) { n.refuse(row, n.query.RefusedText(aggregates)) },
		Depends: &n.pipeline.depends, Feeds: n.next != nil,
	}
}

// windowOptions are those of the windows of one of the pipeline's nodes.
func (p *pipeline) windowOptions(n *node) windows.Options {
	q := n.query
	policy, window, grace, partials := p.policy(), *n.window(), q.Grace, q == p.sender && p.segment.partials
	late := policy.OnLate == windows.Accept || policy.OnOutOfOrder == windows.Accept
	if partials {
		window = window.Slices()
		if late { // a slice takes records as long as the last window that it is part of
			grace += q.Window.Size - window.Size
		}
	}
	return windows.Options{
		Window: window, Aggregates: q.Aggregates, Partials: partials,
		PerKey:     len(q.Over) > 0 && !p.core.o.Merges,
		AcceptLate: late,
		Grace:      grace,
		Reorder:    q.Reorder(),
	}
}

// open makes the stages of a pipeline, without state.
func (p *pipeline) open() error {
	p.stages, p.scheduled, p.stride = p.oneStage[:0], p.oneScheduled[:0], windows.Unset>>strideBits
	c := p.core
	for i, n := range p.nodes {
		s, err := n.newStage(stage.Storage{
			Prefix: p.nodePrefix(i), Budget: c.o.Budget, Scratch: c.o.Scratch, Store: c.o.State,
			Unsaved: &c.main().unsavedBytes, Work: p.work, Remarks: n.noteGroup, FormerCounters: p.def.Former.Counters,
		})
		if err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
		if _, holds := s.(keyed.Holder); holds {
			p.figures.Holds = true
		}
		n.closed.forget(windows.Unset)
		if n.stage = s; s != nil {
			p.stages = append(p.stages, s)
		}
		if s, ok := s.(stage.Scheduled); ok {
			p.scheduled = append(p.scheduled, s)
		}
	}
	p.openDedup()
	p.direct, _ = p.node.stage.(stage.Direct)
	for i := range p.others {
		p.others[i].direct, _ = p.others[i].node.stage.(stage.Direct)
	}
	return nil
}
