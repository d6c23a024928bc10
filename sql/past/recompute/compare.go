package recompute

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strconv"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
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
		p.partial = true
		first.label.Version = max(first.label.Version, w.label.Version)
		first.arrival = max(first.arrival, w.arrival)
		first.revision = max(first.revision, w.revision)
	}
}

// exists reports whether the table shows a row of the current query.
func (p *pair) exists() bool {
	return p.written != nil && !p.written.label.Withdrawn && !p.topic.isEarlier(&p.written.label)
}

// shown returns the row of the current query that the table shows, or nil.
func (p *pair) shown() *row {
	if !p.exists() {
		return nil
	}
	return p.written
}

// hasComplete reports whether the newest written version is complete, even if that version is withdrawn.
func (p *pair) hasComplete() bool { return p.written != nil && !p.written.label.Incomplete }

// agrees reports whether the table has a row that needs no correction.
func (p *pair) agrees() bool {
	switch {
	case !p.exists() || p.computed == nil:
		return false
	case p.partial: // one row must replace the parts
		return false
	case p.computed.label.Incomplete != p.written.label.Incomplete:
		return false
	}
	return bytes.Equal(p.computed.key, p.written.key) && equalBodies(p.computed.body, p.written.body)
}

// isKeptBy reports whether an obstacle forbids repairing the row.
func (p *pair) isKeptBy(o *obstacle) bool {
	switch o.kind {
	case missingInput: // the row that is missing may be the one whose input is gone
		return p.hasComplete() || p.computed == nil
	case earlierRow: // a new row would double the earlier row
		return !p.exists()
	case incompleteSource: // a complete row beats an incomplete row
		return p.hasComplete()
	case laterLoss: // the difference may be a lost reading that the written row has counted
		return o.mayBeCountedIn(p.written) && !p.agrees()
	case lostRows: // the row is written, but as incomplete
	}
	return false
}

// compareAll is step 5.
func (r *repair) compareAll() error {
	var identity []byte
	var current pair
	var room [3]row // the pair holds at most two
	err := r.sorter.Drain(func(key []byte, fields [][]byte) error {
		if !bytes.Equal(key, identity) {
			if err := r.compare(&current); err != nil {
				return err
			}
			identity = append(identity[:0], key...)
			current = pair{topic: r.topics[binary.BigEndian.Uint16(key)]}
		}

		w := &room[0]
		for i := 1; w == current.computed || w == current.written; i++ {
			w = &room[i]
		}

		err := w.decode(fields, &r.decoded)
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
	if !p.exists() && p.computed == nil {
		return nil
	}

	isStored := p.written != nil && !p.written.label.Withdrawn
	if r.piece.Open && isStored { // the window has just closed, and its stored row wins
		return nil
	}

	t := p.topic
	label := &cmp.Or(p.computed, p.written).label
	out := t.outputs[label.Branch]
	id := r.deviceOf(out, label)
	end := windows.Instant(label.End)
	fillsJoined := !p.exists() && t.joined.Overlaps(id, end)
	if r.skips(t, id, end) && !fillsJoined {
		return nil
	}

	// A dry run has not written the rows of its previous piece, so it would find the same differences again.
	isCounted := r.isCounted(label.End)
	if isCounted && r.piece.DryRun {
		return nil
	}

	if !p.exists() && !r.piece.Open { // the row may exist under another identity
		if err := r.survey(t); err != nil {
			return err
		}
	}

	var lack *obstacle
	if !p.hasComplete() {
		lack = out.obstacles.find(id, end, (*obstacle).makesIncomplete)
	}
	if p.computed != nil {
		p.computed.label.Incomplete = lack != nil
	}

	if found := cmp.Or(out.obstacles.find(id, end, p.isKeptBy), r.lossOfValues(p, id)); found != nil {
		r.keep(t, found, id, label.End, p.shown(), isCounted)
		return nil
	}

	if lack != nil && p.computed != nil {
		t.marked.Add(id, end, doubts.Doubt{Obstacle: lack.reason})
	}
	if p.agrees() && isCounted {
		return nil
	}

	r.addToTotals(t, p.shown(), p.computed)
	if p.agrees() {
		r.outcome.Unchanged++
		return nil
	}

	t.written.Add(id, end, doubts.Doubt{})
	return r.correct(p, lack != nil)
}

// skips reports whether the piece must leave alone any of some windows.
func (r *repair) skips(t *topic, device string, ends windows.Span) bool {
	return r.piece.Skips.has(t.name, device, ends)
}

// correct emits the change that makes the table show the computed row, or no row if none was computed.
func (r *repair) correct(p *pair, incomplete bool) error {
	written := p.written
	switch {
	case p.computed == nil:
		// A withdrawn row of the source is not read, so it causes no obstacle even if it is incomplete.
		wasIncomplete := written.label.Repaired && written.label.Incomplete
		return r.withdraw(p.topic, written, incomplete || wasIncomplete)

	case p.exists():
		r.outcome.Emptied += int64(len(emptiedColumns(written.body, p.computed.body)))
		return r.write(Changed, p.topic, p.computed, written)
	}

	// An earlier row had the same identity. Step 4 has withdrawn that row since it was read, which took a version.
	if written != nil && !written.label.Withdrawn {
		written.label.Version, written.revision = r.after(written)
	}
	return r.write(Added, p.topic, p.computed, written)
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
	label := w.label
	label.Version = version
	label.Revision = 0
	label.Part = 0
	label.Repaired = true
	label.Rewritten = false

	kind := "update"
	switch effect {
	case Added:
		r.outcome.Added++
	case Changed:
		r.outcome.Changed++
	case Withdrawn:
		r.outcome.Withdrawn++
		label.Withdrawn = true
		kind = "delete"
	}

	if label.Incomplete && !label.Withdrawn {
		r.outcome.Incomplete++
	}

	r.numbers = strconv.AppendInt(append(r.numbers[:0], kind...), revision, 10)
	r.header = r.emitted.Append(r.header[:0], &label, w.key)
	headers := append(r.headers[:0],
		logrecord.Header{Key: kindHeader, Value: r.numbers[:len(kind)]},
		logrecord.Header{Key: revisionHeader, Value: r.numbers[len(kind):]},
		logrecord.Header{Key: rowid.Header, Value: r.header},
	)
	if label.Incomplete {
		headers = append(headers, logrecord.Header{Key: device.HeaderIncomplete, Value: []byte("true")})
	}
	r.headers = headers
	if r.piece.Open { // the row corrects nothing
		headers = headers[2:]
	}

	return r.emit(Change{Effect: effect, Topic: t.name, Key: w.key, Value: w.body, End: label.End, Branch: label.Branch, Headers: headers})
}
