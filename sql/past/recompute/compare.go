package recompute

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strconv"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// The headers of a corrected row, besides its label.
const kindHeader, revisionHeader = "kind", "rev"

// pair has the rows of one identity. One of the two may be nil.
type pair struct {
	topic             *topic
	computed, written *row
	partial           bool // several written rows count side by side: see rowid.Rank
}

func (p *pair) add(w *row) {
	switch first := p.written; {
	case !w.written:
		p.computed = w
	case first == nil:
		p.written = w
	default:
		p.partial, first.label.Version = true, max(first.label.Version, w.label.Version)
		first.arrival, first.revision = max(first.arrival, w.arrival), max(first.revision, w.revision)
	}
}

// agrees reports whether the written row needs no correction.
func (p *pair) agrees() bool {
	a, b := p.computed, p.written
	return a != nil && !p.partial && a.label.Incomplete == b.label.Incomplete && bytes.Equal(a.key, b.key) && equalBodies(a.body, b.body)
}

// compareAll is step 5.
func (r *repair) compareAll() error {
	var identity []byte
	var current pair
	err := r.sorter.Drain(func(key []byte, fields [][]byte) error {
		if !bytes.Equal(key, identity) {
			if err := r.compare(&current); err != nil {
				return err
			}
			identity, current = append(identity[:0], key...), pair{topic: r.topics[binary.BigEndian.Uint16(key)]}
		}
		w, err := decodeRow(fields)
		current.add(w)
		return err
	})
	if err != nil {
		return err
	}
	return r.compare(&current)
}

// compare emits the change that the rows of one identity need, unless an obstacle forbids the change.
func (r *repair) compare(p *pair) error {
	t, written := p.topic, p.written
	exists := written != nil && !written.label.Withdrawn && !t.isEarlier(&written.label)
	if !exists && p.computed == nil {
		return nil
	}
	if !exists { // the row may exist under another identity
		if err := r.survey(t); err != nil {
			return err
		}
	}
	label := &cmp.Or(p.computed, written).label
	out := t.outputs[label.Branch]
	id, hasComplete := r.deviceOf(out, label), written != nil && !written.label.Incomplete
	incomplete := !hasComplete && out.obstacles.find(id, windows.Instant(label.End), (*obstacle).makesIncomplete) != nil
	if p.computed != nil {
		p.computed.label.Incomplete = incomplete
	}
	agrees := exists && p.agrees()
	found := out.obstacles.find(id, windows.Instant(label.End), func(o *obstacle) bool {
		return o.kind == missingInput || (o.kind == earlierRow && !exists) || (o.kind == incompleteSource && hasComplete) ||
			(!agrees && o.mayBeCountedIn(written))
	})
	switch {
	case found != nil:
		r.keep(found, windows.Instant(label.End), 1)
		return nil
	case agrees:
		r.outcome.Unchanged++
		return nil
	case p.computed == nil: // a withdrawn row of the source is not read, so it causes no obstacle
		return r.withdraw(t, written, incomplete || (written.label.Repaired && written.label.Incomplete))
	case exists:
		return r.write(Changed, t, p.computed, written)
	case written != nil && !written.label.Withdrawn: // step 4 has withdrawn the row since it was read
		written.label.Version, written.revision = r.after(written)
	}
	return r.write(Added, t, p.computed, written)
}

// after returns the version and the revision that follow those of a row, which may be nil.
func (r *repair) after(replaced *row) (version uint64, revision int64) {
	version = max(uint64(max(r.o.Now.UnixMicro(), 0)), r.o.Stamp+1)
	if replaced == nil {
		return version, 1
	}
	// Only another producer can have used up the versions. Of two equal versions, the later record wins.
	return min(max(version, replaced.label.Version+1), rowid.MaxVersion), replaced.revision + 1
}

func (r *repair) withdraw(t *topic, written *row, incomplete bool) error {
	r.body = appendWithdrawn(r.body[:0], written.body, written.label.Plain)
	w := row{label: written.label, key: written.key, body: r.body}
	w.label.Incomplete = incomplete
	return r.write(Withdrawn, t, &w, written)
}

// write emits a row as the version after replaced, which may be nil.
func (r *repair) write(effect Effect, t *topic, w, replaced *row) error {
	version, revision := r.after(replaced)
	label, kind := w.label, "update"
	label.Version, label.Revision, label.Part = version, 0, 0
	label.Repaired, label.Rewritten = true, false
	switch effect {
	case Added:
		r.outcome.Added++
	case Changed:
		r.outcome.Changed++
	case Withdrawn:
		r.outcome.Withdrawn++
		label.Withdrawn, kind = true, "delete"
	}
	headers := []logrecord.Header{
		{Key: kindHeader, Value: []byte(kind)},
		{Key: revisionHeader, Value: strconv.AppendInt(nil, revision, 10)},
		{Key: rowid.Header, Value: label.Append(nil, w.key)},
	}
	if label.Incomplete {
		headers = append(headers, logrecord.Header{Key: device.HeaderIncomplete, Value: []byte("true")})
	}
	return r.emit(Change{Effect: effect, Topic: t.name, Key: w.key, Value: w.body, End: label.End, Headers: headers})
}
