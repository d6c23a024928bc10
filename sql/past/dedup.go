package past

import (
	"bytes"
	"encoding/binary"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

// Without a [seriesPlan], DEDUPLICATE BY sorts twice, so that its keys need no memory. A leaf wraps each entry in a copy entry,
// whose key sorts after all other entries, and next to the other copies in the order of their arrival:
//
//	key    a time after ending, leaf, the values, worker.at, arrival, partition, offset, event
//	value  the key and value of the row's entry, or an empty key and why the record is rejected
//
// A record from before the range has no value. After the last part, the graph unwraps the first copies.

// copyPlaceBytes is the size of what follows the values in the key of a copy entry.
const copyPlaceBytes = 2*timeBytes + 4 + 8 + 4

// takeCopy is take for a leaf with DEDUPLICATE BY.
func (l *leaf) takeCopy() error {
	if l.series != nil {
		return l.takeSeriesCopy()
	}

	w, e, env := l.w, &l.w.envelope, l.env
	w.key, l.copyKey = l.q.Dedup.Key(w.key, env), l.copyKey[:0]
	switch before := w.at < l.from; {
	case before && (len(w.key) == 0 || len(env.Errors) > 0), l.failed():
		return nil
	case len(w.key) == 0:
		return l.take()
	}
	key := appendTime(l.copyKey, ending+1+windows.Tick(stage.Hash(w.key)>>4)) // the hash shortens comparisons
	key = appendField(binary.BigEndian.AppendUint16(key, l.index), w.key)
	key = binary.BigEndian.AppendUint32(appendTime(appendTime(key, w.at), e.Enqueued), uint32(e.Partition))
	l.copyKey = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(key, uint64(e.Offset)), uint32(e.Event))
	l.copyValue = l.copyValue[:0]
	if err := l.take(); err != nil {
		return err
	}
	return w.input.add(l.copyKey, l.copyValue)
}

// reject rejects the current event, unless the event turns out to be a duplicate.
func (l *leaf) reject(e remark.Event) {
	if len(l.copyKey) == 0 {
		l.w.reject(e)
		return
	}
	if l.series == nil {
		l.copyValue = appendField(l.copyValue, nil)
	}
	l.copyValue = appendReject(l.copyValue, l.w.envelope.Key, &e)
}

// appendReject appends why the record of a sender is rejected.
func appendReject(dst, sender []byte, e *remark.Event) []byte {
	dst = appendField(appendField(dst, sender), []byte(e.Kind))
	return append(append(dst, byte(e.Cause)), e.Text...)
}

// rejectCopy counts a first copy with what appendReject has written.
func (g *graph) rejectCopy(value []byte, arrival windows.Tick) {
	sender, rest := cutField(value)
	kind, rest := cutField(rest)
	g.reject(remark.Event{Kind: remark.Kind(kind), Cause: errkind.Kind(rest[0]), Text: string(rest[1:]), Arrival: arrival}, string(sender))
}

// dropDuplicates replaces the copy entries of the input by the entries of the first copies.
func (g *graph) dropDuplicates() error {
	wrapped := g.input
	g.input = sorter{codec: wrapped.codec, pacer: wrapped.pacer, maxBytes: wrapped.maxBytes, keep: all}
	// The other entries stay one run, because equal keys keep their order only there.
	if err := g.input.write(func(add func(key, value []byte) error) error { return wrapped.drain(appendTime(nil, ending), add) }); err != nil {
		return err
	}
	var previous []byte
	var previousAt windows.Tick
	return wrapped.drain(nil, func(key, value []byte) error {
		leaf, values := g.run.q.leaves[binary.BigEndian.Uint16(key[timeBytes:])], key[:len(key)-copyPlaceBytes]
		arrival := timeOf(key[len(values):])
		repeats := bytes.Equal(values, previous) && arrival-previousAt <= leaf.Dedup.Within
		previous, previousAt = append(previous[:0], values...), arrival
		if err := g.step(len(value)); err != nil || repeats || len(value) == 0 {
			return err
		}
		if key, value = cutField(value); len(key) == 0 {
			g.rejectCopy(value, arrival)
			return nil
		}
		if g.run.q.lookback[leaf] > 0 && arrival >= g.run.start {
			g.oldest = min(g.oldest, timeOf(key))
		}
		return g.input.add(key, value)
	})
}
