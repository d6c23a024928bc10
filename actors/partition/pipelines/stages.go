package pipelines

import (
	"fmt"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/analytic"
	"github.com/gemello/gemello/windows/join"
	"github.com/gemello/gemello/windows/keyed"
	"github.com/gemello/gemello/windows/sql"
	"github.com/gemello/gemello/windows/stage"
)

// newStage makes the stage of a node's operator, without state. It returns nil for an operator that
// keeps no state.
func (n *node) newStage(storage stage.Storage) (stage.Stage, error) {
	switch op := n.query.Operator.(type) {
	case sql.Gather:
		return nil, nil
	case *sql.Analytic:
		return analytic.New(op, storage, n), nil
	case *sql.Join:
		return join.New(op, n.env, storage, n), nil
	case sql.Sliding:
		return keyed.NewSliding(op.Size, n.keyedOptions(storage)), nil
	case sql.Session:
		return keyed.NewSession(keyed.SessionOptions{
			Options: n.keyedOptions(storage), Timeout: op.Timeout, MaxDuration: op.MaxDuration, Origin: op.Origin, By: op.By,
		}), nil
	default:
		return nil, fmt.Errorf("this node cannot run the operator %q; upgrade the node", op.Name())
	}
}

func (n *node) keyedOptions(storage stage.Storage) keyed.Options {
	return keyed.Options{
		Aggregates: n.query.Aggregates, Storage: storage, Output: n,
		Refused: func(aggregates uint64) string { return refusedText(n.query, aggregates) },
	}
}

// open makes the stages of a pipeline, without state.
func (p *pipeline) open() (err error) {
	p.stages, p.operators, p.stride = nil, nil, windows.Unset>>strideBits
	c := p.core
	for i, n := range p.nodes {
		switch q := n.query; {
		case q.Operator != nil:
			n.stage, err = n.newStage(stage.Storage{Prefix: p.stagePrefix(i), Budget: c.o.Budget, Scratch: c.o.Scratch, Store: c.o.State, Unsaved: &c.main().unsavedBytes, Work: p.work})
		case q.Window != nil:
			n.op, err = windows.New(p.windowOptions(q, p.windowPrefix(i)))
			n.stage, p.operators = sliced{n.op, n}, append(p.operators, n.op)
		}
		if err != nil {
			return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
		}
		if n.closed.forget(windows.Unset); n.stage != nil {
			p.stages = append(p.stages, n.stage)
		}
	}
	p.op = p.node.op
	for i := range p.others {
		p.others[i].op = p.others[i].node.op
	}
	return nil
}

// windowOptions are those of the windows of one of the pipeline's queries.
func (p *pipeline) windowOptions(q *sql.Query, prefix []byte) windows.Options {
	policy, window, grace, partials := p.policy(), *q.Window, q.Grace, q == p.sender && p.segment.partials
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
		Legacy:     p.legacy(),
		Reorder:    q.Reorder(),
		Prefix:     prefix,
		Scratch:    p.core.o.Scratch,
		Budget:     p.core.o.Budget,
	}
}

// sliced is the stage of tumbling and hopping windows.
//
// A row of a window depends on all records of that window. It is put into the next windows with the
// offset of the oldest record that the windows before it depended on at that moment. A rebuild that
// begins there gives each row again that an open window holds.
type sliced struct {
	*windows.Operator
	node *node
}

func (s sliced) Add(_ int, row *stage.Row) error {
	n := s.node
	if out := s.AddFloats(nil, n.pipeline.depends, row.Time, row.Key, row.KeyFloats, row.Values); out.Refused != 0 {
		n.refuse(row, refusedText(n.query, out.Refused))
	}
	return nil
}

func (s sliced) Advance(w windows.Tick) error {
	if s.node.next != nil && s.Due(w) {
		s.node.pipeline.depends, _ = s.Oldest()
	}
	return s.Fire(w, s.node.emit)
}

func (s sliced) Size() stage.Size {
	return stage.Size{Entries: int64(s.OpenWindows()), Keys: int64(s.OpenKeys()), Memory: s.StateBytes()}
}
