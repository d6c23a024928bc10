package trial

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/keyed"
	"github.com/gemello/gemello/windows/stage"
)

// groupSessions collects the sessions of one group from a session window.
type groupSessions struct {
	tuple        []byte
	starts, ends []windows.Tick
}

func (g *groupSessions) Row(*stage.Row) error                  { return nil }
func (g *groupSessions) Fail(*stage.Row, errkind.Kind, string) {}

func (g *groupSessions) Result(r *windows.Result) error {
	if slices.Equal(r.Key, g.tuple) {
		g.starts, g.ends = append(g.starts, r.Start), append(g.ends, r.End)
	}
	return nil
}

// explainSessions says which records the sessions of a group have. If the row tells its end, only
// the session at that time is described.
func (r *Result) explainSessions(q *sql.Query, plan sql.Session, key string, end windows.Tick, hasEnd bool) string {
	type member struct {
		time windows.Tick
		name string
	}
	var members, leftOut []member
	found := &groupSessions{}
	// All groups go in, because those with the same PARTITION BY keep each other's sessions open.
	window := keyed.NewSession(keyed.SessionOptions{
		Options: keyed.Options{Output: found}, Timeout: plan.Timeout, MaxDuration: plan.MaxDuration, Origin: plan.Origin, By: plan.By,
	})
	var err error
	leaves := leavesOf(q)
	for _, leaf := range leaves {
		s := r.sourceOf(leaf)
		s.follow(leaf, q, &r.definition, func(e *event) {
			if e.leftOut == "" {
				err = cmp.Or(err, window.Add(0, &stage.Row{Time: e.time, Key: e.tuple}))
			}
			if e.key != key {
				return
			}
			name := fmt.Sprint(e.number)
			if len(leaves) > 1 {
				name += " of " + s.name
			}
			if e.time != e.own {
				name += fmt.Sprintf(" (event time %s, moved to %s as %s)", e.own, e.time, e.reason)
			}
			if e.leftOut != "" {
				leftOut = append(leftOut, member{e.own, e.leftOut})
			} else {
				found.tuple, members = append(found.tuple[:0], e.tuple...), append(members, member{e.time, name})
			}
		})
	}
	if cmp.Or(err, window.Advance(windows.MaxTick+windows.MaxSpan)) != nil {
		return ""
	}
	between := func(list []member, after, last windows.Tick) (names []string) {
		for _, m := range list {
			if after < m.time && m.time <= last {
				names = append(names, m.name)
			}
		}
		return slices.Compact(names)
	}
	of := fmt.Sprintf(" of the group %q", key)
	if len(q.Keys) == 0 {
		of = ""
	}
	var texts []string
	first, stop := 0, min(len(found.ends), maxNamed)
	after, last := windows.Unset, windows.MaxTick
	if hasEnd {
		at, exact := slices.BinarySearch(found.ends, end)
		if !exact {
			texts = append(texts, fmt.Sprintf("no session%s ends at %s", of, end))
			if at > 0 && (at == len(found.ends) || found.starts[at] > end) {
				at--
			}
		}
		if first, stop = at, min(at+1, len(found.ends)); first < stop {
			after, last = found.starts[at]-plan.Timeout-1, max(end, found.ends[at])
		}
	} else if stop == 0 {
		texts = append(texts, "there is no session"+of)
	}
	for i := first; i < stop; i++ {
		previous := windows.Unset
		if i > 0 {
			previous = found.ends[i-1]
		}
		texts = append(texts, fmt.Sprintf("the session%s from %s to %s contains record %s", of, found.starts[i], found.ends[i], named(between(members, previous, found.ends[i]), ", ")))
	}
	if others := between(leftOut, after, last); len(others) > 0 {
		texts = append(texts, named(others, "; "))
	}
	return strings.Join(texts, "; ")
}
