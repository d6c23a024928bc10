package trial

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/windows"
)

// LogLine is what an actor has printed with console.log.
type LogLine struct {
	Actor string `json:"actor"`
	Key   string `json:"key"` // as JSON
	Time  string `json:"time"`
	Text  string `json:"text"`
}

// maxLogLines bounds the lines of a trial.
const maxLogLines = 1000

func (r *Result) log(name, key string, at windows.Tick, text string) {
	if r.logged++; r.logged == maxLogLines+1 {
		text = fmt.Sprintf("(only the first %d lines of console.log are shown)", maxLogLines)
	}
	if r.logged <= maxLogLines+1 {
		r.Logs = append(r.Logs, LogLine{name, key, at.String(), text})
	}
}

// startActors gives the actors their starting state.
func (r *run) startActors() error {
	if len(r.o.State) == 0 {
		return nil
	}
	r.last = Start
	if s := r.earliest(); s != nil {
		r.last = s.records[0].Arrival
	}
	for i := range r.o.State {
		if err := r.startActor(&r.o.State[i]); err != nil {
			return fmt.Errorf("cannot use the starting state: %w%.0w", err, ErrOptions)
		}
	}
	return nil
}

func (r *run) startActor(v *actor.View) error {
	node, err := sql.FindActor(r.result.queries, v.Actor)
	if err != nil {
		return err
	}
	op, core := node.Actor(), r.merging
	keys, err := v.Values(op)
	if err != nil {
		return err
	}
	if op.Device >= 0 {
		s := r.sources[slices.IndexFunc(r.sources, func(s *source) bool { return s.name == node.Source })]
		core = s.cores[0]
		if i := slices.IndexFunc(s.records, func(rec Record) bool { return string(rec.Key) == keys[op.Device].Str() }); i >= 0 {
			core = s.cores[s.records[i].Partition]
		}
	}
	tables := core.ActorTables()
	return tables[slices.IndexFunc(tables, func(t *pipelines.ActorTable) bool { return t.Actor.ID() == op.ID() })].Start(op, v, r.last)
}

// endInput tells the actors the time of the last record.
func (r *run) endInput() {
	end := windows.Unset
	r.eachCore(func(c *pipelines.Core) { end = max(end, c.NewestInput()) })
	for _, t := range r.result.tables {
		t.EndInput(end)
	}
}

// State returns the keys that have state or timers, by actor and key.
func (r *Result) State() (views []actor.View, err error) {
	for _, t := range r.tables {
		more, _, err := t.List(t.Actor, actor.Page{Range: actor.RangeOf(nil), Keys: int(t.Size().Keys) + 1, Bytes: math.MaxInt})
		if err != nil {
			return nil, err
		}
		views = append(views, more...)
	}
	slices.SortFunc(views, func(a, b actor.View) int {
		return cmp.Or(strings.Compare(a.Actor, b.Actor), bytes.Compare(a.Key, b.Key))
	})
	return views, nil
}
