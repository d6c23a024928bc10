package analytic

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
)

// ranked is an entry of MIN, MAX, TopOne or CollectTop. The entry with the lowest key is the best.
// Among equal keys the oldest entry is the best.
type ranked struct {
	key, value []byte
	level      int
}

func rankedOf(payload []byte) ranked {
	n, at := binary.Uvarint(payload)
	if at <= 0 || n > uint64(len(payload)-at) {
		return ranked{} // which fails when its value is decoded
	}
	return ranked{key: payload[at : at+int(n)], value: payload[at+int(n):]}
}

// rank adds the current row to a ranking, and removes the entries that have expired.
//
// The queue of level i has the entries that exactly i later entries outrank. An entry that leaves the
// last level can never be in a result again, because the entries that outrank it expire after it.
// Within a level, entries are therefore ordered both by age and by rank, with the best in front. For
// one level, this is the usual monotonic queue.
func (s *Stage) rank(c *sql.AnalyticCall, t *track) {
	for i := range t.queues {
		s.expire(c, &t.queues[i])
	}
	if !s.counts(c) || !s.makeRanked(c) {
		return
	}
	key, last := rankedOf(s.payload).key, len(t.queues)-1
	for level := last; level >= 0; level-- {
		q := &t.queues[level]
		s.moving = s.moving[:0]
		for q.len > 0 && s.err == nil {
			e := s.back(q)
			// With one level, a copy of an entry can take its place. That keeps a constant series short.
			if bytes.Compare(presentKey(c, rankedOf(e.payload).key), key) <= 0 && (last > 0 || !bytes.Equal(e.payload, s.payload)) {
				break
			}
			if level < last {
				s.moving = append(s.moving, entry{e.time, s.hold(e.payload)})
			}
			s.popBack(q)
		}
		for _, e := range slices.Backward(s.moving) {
			s.pushEntry(&t.queues[level+1], e)
		}
	}
	s.push(&t.queues[0], s.payload)
}

// makeRanked puts the entry of the current row into s.payload, and reports whether the row has one.
func (s *Stage) makeRanked(c *sql.AnalyticCall) bool {
	v, key := s.row.Values[c.Value], s.sortKey[:0]
	if c.Kind == sql.AnalyticExtreme {
		if v.Kind() == windows.Record || v.Kind() == windows.Array {
			s.fail(c, errors.New("a record or an array has no order; pass one of its members instead"))
			return false
		}
		desc := c.Aggregate.Kind == windows.Max
		key = appendSortKey(key, v, sql.AnalyticOrder{Desc: desc, Text: c.Aggregate.Text})
		if !c.Aggregate.Text && v.Kind() == windows.String { // as in a window, the text decides between two spellings of one value
			key = appendSortKey(key, v, sql.AnalyticOrder{Desc: desc, Text: true})
		}
	}
	for _, o := range c.Order {
		key = appendSortKey(key, s.row.Values[o.Column], o)
	}
	s.sortKey = key
	s.payload = append(binary.AppendUvarint(s.payload[:0], uint64(len(key))), key...)
	s.payload = rowstore.AppendValue(s.payload, &v)
	return true
}

func appendSortKey(dst []byte, v windows.Value, o sql.AnalyticOrder) []byte {
	if !o.Text {
		v = windows.Ordering(&v)
	}
	if o.Desc {
		dst = append(dst, windows.Tier(v.Kind()))
	}
	at := len(dst)
	// The closing byte keeps a text from being the prefix of a longer one that goes on with a zero
	// byte. Inverting would not reverse the order of those two.
	dst = append(windows.AppendTuple(dst, v), 0)
	for i := at; o.Desc && i < len(dst); i++ {
		dst[i] = ^dst[i]
	}
	return dst
}

// best computes MIN, MAX and TopOne.
func (s *Stage) best(c *sql.AnalyticCall, t *track) windows.Value {
	s.rank(c, t)
	if q := &t.queues[0]; q.len > 0 {
		return s.decode(rankedOf(s.front(q).payload).value)
	}
	return windows.Value{}
}

// collectTop computes CollectTop.
func (s *Stage) collectTop(c *sql.AnalyticCall, t *track) windows.Value {
	s.rank(c, t)
	// The j-th entry of level i has at least i + j better entries.
	var candidates []ranked
	for level := range t.queues {
		room := len(t.queues) - level
		for e := range s.all(&t.queues[level]) {
			r := rankedOf(e.payload)
			r.key, r.level = presentKey(c, r.key), level
			candidates = append(candidates, r)
			if room--; room == 0 {
				break
			}
		}
	}
	// Of two equal entries, the older one has at least the level of the other.
	slices.SortStableFunc(candidates, func(a, b ranked) int {
		if order := bytes.Compare(a.key, b.key); order != 0 {
			return order
		}
		return b.level - a.level
	})
	var list []windows.Value
	size := 0
	for i, r := range candidates[:min(len(candidates), len(t.queues))] {
		if size > maxListBytes {
			s.fail(c, windows.ErrLongList)
			break
		}
		size += len(r.value)
		list = append(list, windows.RecordOf(&windows.Object{Fields: []windows.Field{
			{Name: "rank", Value: windows.BigintOf(int64(i + 1))}, {Name: "value", Value: s.decode(r.value)}}}))
	}
	return listOf(list)
}
