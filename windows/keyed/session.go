package keyed

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Limits of a session that has several groups.
const (
	maxGroups     = 100_000
	maxGroupBytes = 32 << 20
	groupOverhead = 48 // of a group in a map
)

// SessionOptions define a [Session].
type SessionOptions struct {
	Options
	Timeout, MaxDuration windows.Tick
	// Origin is one of the check points, which are MaxDuration apart.
	Origin windows.Tick
	// By lists, in ascending order, the places within Row.Key of the values that tell sessions
	// apart. A session then gives one result for each group in it. Nil means all of Row.Key.
	By []int
}

// Session computes session windows (semantics 4.5).
//
// A row joins the session of its key if it comes at most Timeout after the previous row. The
// session ends Timeout after its last row, or at the first check point at which it has lasted
// MaxDuration. After such a cut, the key is kept without rows until its timeout. A row within that
// time continues the session, in a part that starts at the check point.
//
// # Reach
//
// Whether a session is cut at a check point depends on its start, which may be an earlier cut, and
// so on without end. Yet a rebuild needs only Timeout + 2*MaxDuration of input. It sees a row of
// an ongoing session within Timeout, and takes that row for the start. Less than 2*MaxDuration
// later it makes its first cut. The true session began no later, so it is cut at that check point
// too, and the two agree from there on.
type Session struct {
	driver[sessionState]
	timeout, maxDuration, origin windows.Tick

	by  []int
	key []byte // buffer
}

// sessionState is the state of one key.
type sessionState struct {
	start, last windows.Tick
	// partials has one partial for each group. It is empty after a cut.
	partials windows.Partials
	// groups has the places in partials by group key. It is used only with SessionOptions.By.
	groups     map[string]int
	groupBytes int
}

// NewSession returns a stage without state.
func NewSession(o SessionOptions) stage.Stage {
	s := &Session{timeout: o.Timeout, maxDuration: o.MaxDuration, origin: o.Origin, by: o.By}
	s.driver = newDriver(o.Options, windows.NewAggregator(o.Aggregates), rowstore.Codec[sessionState]{
		Append: s.append, Decode: s.decode, Size: (*sessionState).bytes,
	})
	s.take, s.fire = s.add, s.close
	return s
}

func (v *sessionState) bytes() int { return v.partials.Bytes() + v.groupBytes }

func (v *sessionState) addGroup(key []byte, at int) {
	if v.groups == nil {
		v.groups = map[string]int{}
	}
	v.groups[string(key)] = at
	v.groupBytes += len(key) + groupOverhead
}

// cut returns the check point at which a session with this start has become too long.
func (s *Session) cut(start windows.Tick) windows.Tick {
	return roundUp(start+s.maxDuration, s.origin, s.maxDuration)
}

// end returns when a session ends unless it gets another row.
func (s *Session) end(start, last windows.Tick) windows.Tick {
	return min(last+s.timeout, s.cut(start))
}

// continued returns the start of the part that a row at t opens after a cut. With a timeout longer
// than the maximum duration, parts without rows can lie in between.
func (s *Session) continued(t windows.Tick) windows.Tick {
	return roundUp(t, s.origin, s.maxDuration) - s.maxDuration
}

// sessionKey returns the key of the session that a group belongs to. The result is valid until the
// next call.
func (s *Session) sessionKey(group []byte) ([]byte, error) {
	if s.by == nil {
		return group, nil
	}
	s.key = s.key[:0]
	for at, by := 0, s.by; len(by) > 0 && len(group) > 0; at++ {
		value, rest, err := windows.CutTuple(group)
		if err != nil {
			return nil, err
		}
		if group = rest; at == by[0] {
			s.key, by = append(s.key, value...), by[1:]
		}
	}
	return s.key, nil
}

func (s *Session) add(row *stage.Row) error {
	key, err := s.sessionKey(row.Key)
	if err != nil {
		return err
	}
	e, created := s.keys.Open(key)
	v := &e.Value
	groups := s.agg.Len(&v.partials)
	switch {
	case created:
		v.start = row.Time
	case groups == 0:
		v.start = s.continued(row.Time)
	}
	v.last = row.Time
	s.keys.SetTimer(e, s.end(v.start, v.last))

	at, known := 0, groups > 0
	if s.by != nil {
		at, known = v.groups[string(row.Key)]
	}
	if !known {
		if groups == maxGroups || v.groupBytes > maxGroupBytes {
			s.opt.Output.Fail(row, errkind.Other, fmt.Sprintf("the session has reached the limit of %d groups or %d MiB of group keys, so the row is left out; "+
				"add more of the GROUP BY columns to OVER (PARTITION BY …)", maxGroups, maxGroupBytes>>20))
			return nil
		}
		s.agg.Push(&v.partials)
		if at = groups; s.by != nil {
			v.addGroup(row.Key, at)
		}
	}
	s.agg.Add(&v.partials, at, row.KeyFloats, row.Values)
	return nil
}

// close emits a session at its end.
func (s *Session) close(e *rowstore.Entry[sessionState], end windows.Tick) error {
	v := &e.Value
	emit := func(key []byte, at int) error {
		s.agg.Finish(&s.result, &v.partials, at)
		return s.emit(key, v.start, end)
	}
	if s.by != nil {
		for _, key := range slices.Sorted(maps.Keys(v.groups)) {
			if err := emit([]byte(key), v.groups[key]); err != nil {
				return err
			}
		}
	} else if s.agg.Len(&v.partials) > 0 {
		if err := emit(e.Key(), 0); err != nil {
			return err
		}
	}
	if timeout := v.last + s.timeout; end < timeout {
		*v = sessionState{start: end, last: v.last}
		s.keys.SetTimer(e, timeout)
	} else {
		s.keys.Delete(e)
	}
	return nil
}

func (s *Session) append(dst []byte, v *sessionState) []byte {
	dst = appendTime(append(dst, formatVersion), v.start)
	dst = appendCount(appendTime(dst, v.last-v.start), s.agg.Len(&v.partials))
	if s.by == nil && s.agg.Len(&v.partials) > 0 {
		return s.agg.Append(dst, &v.partials, 0)
	}
	for _, key := range slices.Sorted(maps.Keys(v.groups)) {
		dst = s.agg.Append(append(appendCount(dst, len(key)), key...), &v.partials, v.groups[key])
	}
	return dst
}

func (s *Session) decode(b []byte, v *sessionState) error {
	d := newDecoder(b)
	v.start = d.time()
	v.last = v.start + d.time()
	for at, groups := 0, d.count(); at < groups && !d.bad; at++ {
		if s.by != nil {
			n := d.count()
			v.addGroup(d.b[:n], at)
			d.b = d.b[n:]
		}
		d.partial(s.agg, &v.partials)
	}
	return d.end()
}

// Explain implements stage.Explainer.
func (s *Session) Explain(group []byte) (stage.Pending, bool, error) {
	if group == nil {
		first := s.keys.Earliest()
		if t := s.waiting.Oldest(); t != rowstore.Never {
			first = min(first, s.end(t, t))
		}
		text := fmt.Sprintf("Each key has its own sessions, and none of them ends before %s. Name a key to see its session.", first)
		return stage.Pending{Time: first, Text: text}, first != rowstore.Never, s.err()
	}
	key, err := s.sessionKey(group)
	if err != nil {
		return stage.Pending{}, false, err
	}
	start, last, rows := s.pending(slices.Clone(key))
	if rows == 0 {
		return stage.Pending{}, false, s.err()
	}
	end := s.end(start, last)
	text := fmt.Sprintf("The open session started at %s and has %s, the last one at %s. ", start, records(rows), last)
	if end < last+s.timeout {
		text += fmt.Sprintf("The session ends at %s, the first check of its maximum duration (%s) at which it is too long. Later records continue it in a new row.",
			end, s.maxDuration.Duration())
	} else {
		text += fmt.Sprintf("The session ends by its timeout (%s) at %s. Each record up to that time extends it, at most until %s because of its maximum duration (%s).",
			s.timeout.Duration(), end, s.cut(start), s.maxDuration.Duration())
	}
	return stage.Pending{Time: end, Text: text}, true, s.err()
}

// pending returns the next session of a key as it will be when the waiting rows have been applied.
func (s *Session) pending(key []byte) (start, last windows.Tick, rows int64) {
	last = windows.Unset
	if e := s.keys.Peek(key); e != nil {
		start, last = e.Value.start, e.Value.last
		for i := range s.agg.Len(&e.Value.partials) {
			rows += s.agg.Records(&e.Value.partials, i)
		}
	}
	for _, t := range s.waitingTimes(func(group []byte) bool {
		of, err := s.sessionKey(group)
		return err == nil && bytes.Equal(of, key)
	}) {
		switch {
		case rows > 0 && t > s.end(start, last):
			return start, last, rows
		case rows == 0 && t > last+s.timeout:
			start = t
		case rows == 0:
			start = s.continued(t)
		}
		last = t
		rows++
	}
	return start, last, rows
}

func records(n int64) string {
	if n == 1 {
		return "1 record"
	}
	return fmt.Sprint(n, " records")
}
