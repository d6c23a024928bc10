package pipelines

import (
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// A segment is a part of a query's tree that one core runs. The tree is cut wherever partial
// results (shuffle.go) or rows (exchange.go) go through the shuffle topic:
//
//	commands ─ carrier ─┐                                  ┌─ partials ─┐
//	                    ├─ rows ─ join ─ window by site ───┘            └─ window by site ─ output
//	replies ── carrier ─┘
//	segments 0 and 1              segment 2                                segment 3
//
// A window whose groups span partitions is in two segments: it sends partials in the first, and
// merges them in the second. A segment either reads one source, with one or more leaves, or reads the
// shuffle topic, with its first node.
type segment struct {
	nodes  []*sql.Query // each after the nodes that it reads
	number int          // among the segments of the tree, each after those that send to it
	merges bool         // it reads the shuffle topic

	to          *segment // that gets what the last node emits; nil: the output
	partials    bool     // it sends partials, not rows
	part, parts int      // which of the inputs of to it is
}

// segments cuts the tree of a query. The last segment writes the output.
func segments(root *sql.Query) []*segment {
	var all []*segment
	var cut func(top *sql.Query, s *segment)
	var visit func(q *sql.Query, s *segment, sends bool)
	cut = func(top *sql.Query, s *segment) {
		visit(top, s, s.partials)
		s.number, all = len(all), append(all, s)
	}
	visit = func(q *sql.Query, s *segment, sends bool) {
		switch {
		case q.TwoStages && !sends:
			s.merges = true
			for _, part := range q.Parts() {
				if part == q || q != root { // the other parts of a root are roots themselves
					cut(part, &segment{to: s, partials: true, part: part.Part(), parts: len(q.Parts())})
				}
			}
		case q.Exchange:
			s.merges = true
			for i, in := range q.Inputs {
				cut(in.Query, &segment{to: s, part: i, parts: len(q.Inputs)})
			}
		default:
			for _, in := range q.Reads() {
				visit(in.Query, s, false)
			}
		}
		s.nodes = append(s.nodes, q)
	}
	cut(root, &segment{})
	return all
}

// plan names the segment, given the names of its tree's plan and of the tree's last segment. The
// names are hashed into the ids of stored pipelines.
func (s *segment) plan(tree, last string) string {
	switch {
	case s.to == nil && last != tree:
		return last
	case s.number > 1 || s.number == 1 && !s.merges, // otherwise, no core runs both 0 and 1
		s.number == 0 && s.cutsOperators():
		return fmt.Sprintf("%s segment %d", tree, s.number)
	}
	return tree
}

// cutsOperators reports whether the tree has operators, and nodes that come after the segment. Over a
// source with one partition, the whole tree may be one segment. Its state is of no use to this
// segment when the source gets more partitions, so the two must have different names.
func (s *segment) cutsOperators() bool {
	last := s
	for last.to != nil {
		last = last.to
	}
	root := last.nodes[len(last.nodes)-1]
	return root.HasOperator() && root != s.nodes[len(s.nodes)-1]
}

// laterWindows returns the windows that what the segment sends goes through, in their order. An
// operator counts as a window that is as long as its delay and ends at every instant.
func (s *segment) laterWindows() (list []windows.Window) {
	for at := s.to; at != nil; at = at.to {
		nodes := at.nodes // a chain, because only leaves branch
		if at.partials {
			nodes = nodes[:len(nodes)-1] // the next segment begins with that window
		}
		for _, q := range nodes {
			if q.Operator != nil {
				list = append(list, windows.Window{Size: q.Operator.Delay() + 1, Hop: 1})
			} else if q.Window != nil {
				list = append(list, *q.Window)
			}
		}
	}
	return list
}
