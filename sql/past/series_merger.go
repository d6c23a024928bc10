package past

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// seriesMerger gives the graph the rows of one series and cell in order: see [seriesPlan].
type seriesMerger struct {
	g    *graph
	open sorter // has the stretches that can still have the next row
	take func(place, value []byte) error

	// The current series. prefix is the part that the keys of its entries share, and is empty between two series.
	prefix []byte
	leaf   *node
	plan   *seriesPlan
	copies *duplicates
	row    stage.Row

	first     sortedRun // usually the only stretch, which then needs no new memory
	firstRows []byte

	byLeaf map[*node]*duplicates
}

func newSeriesMerger(g *graph) *seriesMerger {
	m := &seriesMerger{g: g, byLeaf: map[*node]*duplicates{}}
	m.open = sorter{codec: &g.codec, pacer: &g.pacer, maxBytes: min(g.output.maxBytes, openBytes), keep: all}
	m.take = m.takeRow
	return m
}

// add takes the entry of a stretch.
func (m *seriesMerger) add(leaf *node, plan *seriesPlan, key, rows []byte) error {
	key = key[:len(key)-2]
	prefix, firstPlace := key[:len(key)-plan.placeBytes()], key[len(key)-plan.placeBytes():]

	if bytes.Equal(prefix, m.prefix) {
		if err := m.open.drain(firstPlace, m.take); err != nil {
			return err
		}
		return m.open.adopt(&sortedRun{rest: slices.Clone(rows), widest: len(rows)})
	}

	if err := m.flush(); err != nil {
		return err
	}
	m.begin(leaf, plan, prefix)
	if err := m.g.advance(timeOf(key)); err != nil {
		return err
	}

	m.firstRows = append(m.firstRows[:0], rows...)
	m.first = sortedRun{rest: m.firstRows, widest: len(rows)}
	return m.open.adopt(&m.first)
}

func (m *seriesMerger) begin(leaf *node, plan *seriesPlan, prefix []byte) {
	m.prefix, m.plan = append(m.prefix[:0], prefix...), plan
	if leaf != m.leaf {
		m.leaf, m.copies = leaf, m.byLeaf[leaf]
	}

	for n := leaf; n != nil; n = n.next {
		n.hasKey = false
	}

	var sender windows.Value
	if name, _ := cutField(m.prefix[timeBytes+2:]); len(name) > 0 {
		sender = windows.StringOf(viewOf(name))
	}
	m.row.Values = m.row.Values[:0]
	for range leaf.q.Columns { // takeRow replaces the columns that are stored
		m.row.Values = append(m.row.Values, sender)
	}

	if !plan.dedups {
		return
	}

	if m.copies == nil {
		m.copies = newDuplicates(leaf.q.Dedup.Within, plan.copiesTie)
		m.byLeaf[leaf] = m.copies
	}
	m.copies.beginSeries(timeOf(prefix), m.prefix[timeBytes:])
}

// flush passes on the remaining rows of the current series.
func (m *seriesMerger) flush() error {
	if len(m.prefix) == 0 {
		return nil
	}

	err := m.open.drain(nil, m.take)
	m.prefix = m.prefix[:0]
	return err
}

func (m *seriesMerger) takeRow(place, value []byte) (err error) {
	g, row, t := m.g, &m.row, timeOf(place)
	if err := g.step(len(value)); err != nil {
		return err
	}

	at := t
	if m.plan.dedups {
		var key []byte
		key, value = cutField(value)
		at = timeOf(place[timeBytes:])
		if len(key) > 0 && m.copies.repeats(key, t, at) {
			return nil
		}
	}

	kind, value := rowKind(value[0]), value[1:]
	switch kind {
	case silentCopy:
		return nil
	case rejectedCopy:
		g.rejectCopy(value, at)
		return nil
	case plainRow:
		g.oldest = min(g.oldest, t)
	case earlyRow:
	}

	if rowstore.DecodeInto(row.Values, m.plan.stored, value) != nil {
		return errScratch
	}
	row.Time = t
	setPosition(row, place[len(place)-positionBytes:])

	g.early = kind == earlyRow
	err = m.leaf.pass(row)
	g.early = false
	return err
}

// setPosition gives a row what the end of its place says, as leaf.takeRow would.
func setPosition(row *stage.Row, position []byte) {
	partition, offset := int32(binary.BigEndian.Uint32(position)^1<<31), binary.BigEndian.Uint64(position[4:])
	event, number := binary.BigEndian.Uint32(position[12:]), binary.BigEndian.Uint32(position[16:])

	row.Origin, row.Offset = partition, sql.EventOffset(int64(offset), int(event))
	row.ID = stage.MixID(stage.MixID(offset, uint64(partition)), uint64(number))
}

// seenKeyBytes is about the memory that [duplicates] takes for a key.
const seenKeyBytes = 64

// duplicates finds the records of a leaf that repeat an earlier record of their series.
type duplicates struct {
	within windows.Tick
	tie    bool // see seriesPlan.copiesTie
	series []byte

	// seen has the time of the last copy of each key. If copies tie, it has only the keys of the current instant.
	// Otherwise, it replaces older when it is older than WITHIN, which forgets keys without a search.
	seen, older map[seenKey]windows.Tick
	since       windows.Tick

	// If copies tie, the first key of an instant is usually the only one, and is kept here.
	instant windows.Tick
	first   []byte
	firstAt windows.Tick

	seeds [2]maphash.Seed
	text  []byte
}

// seenKey stands for a key. With 128 random bits, two keys never get the same value in practice.
type seenKey [2]uint64

func newDuplicates(within windows.Tick, tie bool) *duplicates {
	seeds := [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	return &duplicates{within: within, tie: tie, seen: map[seenKey]windows.Tick{}, since: beginning, seeds: seeds}
}

// beginSeries prepares for the records of a series in the cell that begins at a time.
func (d *duplicates) beginSeries(cell windows.Tick, series []byte) {
	d.series, d.instant = series, windows.Unset
	if !d.tie && cell-d.since > d.within {
		d.seen, d.older, d.since = make(map[seenKey]windows.Tick, len(d.seen)), d.seen, cell
	}
}

// repeats notes a record with an event time, and reports whether the record is a duplicate. at is its worker.at.
func (d *duplicates) repeats(key []byte, t, at windows.Tick) bool {
	switch {
	case !d.tie:
	case t != d.instant:
		d.instant, d.first, d.firstAt = t, append(d.first[:0], key...), at
		if len(d.seen) > 0 {
			d.seen = map[seenKey]windows.Tick{}
		}
		return false
	case bytes.Equal(key, d.first):
		previous := d.firstAt
		d.firstAt = at
		return at-previous <= d.within
	}

	d.text = append(append(d.text[:0], d.series...), key...)
	id := seenKey{maphash.Bytes(d.seeds[0], d.text), maphash.Bytes(d.seeds[1], d.text)}

	previous, known := d.seen[id]
	if !known && at-d.since < d.within {
		previous, known = d.older[id]
	}
	d.seen[id] = at
	return known && at-previous <= d.within
}
