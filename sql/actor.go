package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Actor is the operator of FROM actor.NAME(…), which package sql/actor runs. Its input rows have the
// keys and then the record for onMessage. Its output rows have one more column, the emitted record.
//
// The state of an actor cannot be rebuilt from its input, which has two consequences for the plan:
//
//   - A replay never calls an actor. So every later node that keeps state is behind a shuffle, and is
//     rebuilt from the shuffle topic.
//   - A key must stay on its partition. So an actor runs in place only over the messages of devices.
//     A topic can gain partitions, and its producers need not partition it by the key.
type Actor struct {
	Function *UserFunction
	// Keys are the expressions of PARTITION BY.
	Keys []string
	// Device is the index of the key that is the sender's ID, or -1 if the actor is behind a shuffle.
	Device int
	// Immediate says that the rows arrive in the order of their times, and need not wait for the watermark.
	Immediate bool
	// Timed says that the input rows have row.$time as a further column, after the record.
	Timed bool
}

// Name implements Operator.
func (a *Actor) Name() string { return "actor " + a.Function.Name }

// Reach implements Operator. A replay has to find only the rows that still wait for their turn.
func (*Actor) Reach() windows.Tick { return 0 }

// Delay implements Operator.
func (*Actor) Delay() windows.Tick { return MaxTimerDelay }

func (*Actor) waiting() Waiting {
	return Waiting{Kind: WaitsForEnd, NothingPending: "No row is waiting and no timer is set"}
}

// describe leaves out the code, so that new code continues the same run.
func (a *Actor) describe(line planLines) { line("actor 1 ", syntax.QuoteName(a.ID())) }

// ID identifies the actor within its pipeline.
func (a *Actor) ID() string { return strings.ToLower(a.Function.Name) }

// AppendKey appends the tuple under which the state of a key is stored. The device comes first, so that
// the keys of one device are adjacent.
func (a *Actor) AppendKey(dst []byte, keys []windows.Value) []byte {
	if a.Device > 0 {
		keys = slices.Clone(keys)
		keys[0], keys[a.Device] = keys[a.Device], keys[0]
	}
	return windows.AppendTuple(dst, keys...)
}

// DecodeKey is the inverse of AppendKey. It reuses the capacity of keys.
func (a *Actor) DecodeKey(tuple []byte, keys []windows.Value) ([]windows.Value, error) {
	keys, err := windows.DecodeTuple(tuple, keys[:0])
	if err != nil || len(keys) != len(a.Keys) {
		return nil, windows.ErrTuple
	}
	if a.Device > 0 {
		keys[0], keys[a.Device] = keys[a.Device], keys[0]
	}
	return keys, nil
}

// AppendRecordKey appends the key of the records that the actor of a key emits.
func (*Actor) AppendRecordKey(dst []byte, keys []windows.Value) []byte {
	return appendKeyText(dst, keys)
}

// Actor returns the operator of a node that is an actor, and otherwise nil.
func (q *Query) Actor() *Actor {
	a, _ := q.Operator.(*Actor)
	return a
}

// HasActor reports whether any node of the query's tree is an actor.
func (q *Query) HasActor() bool {
	return slices.ContainsFunc(q.Nodes(), func(n *Query) bool { return n.Actor() != nil })
}

// Actors returns one node for each actor of a script, however many queries read that actor.
func Actors(queries []*Query) (nodes []*Query) {
	for _, q := range queries {
		for _, n := range q.Nodes() {
			if a := n.Actor(); a != nil && !slices.ContainsFunc(nodes, func(o *Query) bool { return o.Actor().ID() == a.ID() }) {
				nodes = append(nodes, n)
			}
		}
	}
	return nodes
}

// FindActor returns the node of the script's actor with a name. The name "" means the only actor.
func FindActor(queries []*Query, name string) (*Query, error) {
	nodes := Actors(queries)
	var names []string
	for _, n := range nodes {
		if names = append(names, n.Actor().Function.Name); syntax.EqualNames(n.Actor().ID(), name) || name == "" && len(nodes) == 1 {
			return n, nil
		}
	}
	switch {
	case names == nil:
		return nil, errors.New("the query has no actor; only FROM actor.NAME(…) keeps state by key")
	case name == "":
		return nil, fmt.Errorf("the query has several actors; name one of %s", strings.Join(names, ", "))
	}
	return nil, fmt.Errorf("the query has no actor %s; name one of %s", syntax.Clip(name), strings.Join(names, ", "))
}

// followsActor reports whether the rows of an input come from an actor with no operator in between.
func (in Input) followsActor() bool {
	q := in.Query
	for q.Input != nil {
		q = q.Input
	}
	return q.Actor() != nil
}

func (d *details) actor(a *Actor) {
	d.add("partition", strings.Join(a.Keys, ", "))
	if a.Immediate {
		d.add("emit", "each row is handled as it arrives")
	} else {
		d.add("emit", "each row is handled when the watermark passes it")
	}
	d.add("retention", "a key is kept while it has state or a timer")
}
