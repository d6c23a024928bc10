package agedsim

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// row is a result of any feature. A column that a query does not select is zero.
type row struct {
	Key string `json:"k"`
	At  time.Time
	values
	Version int64 // of an edited query, from 1
}

// values are the two numbers in a row, usually a count and a sum.
type values struct{ N, S int64 }

// rowID identifies a row among those of its feature.
type rowID struct {
	key string
	at  int64 // in Unix milliseconds
}

func idOf(key string, at time.Time) rowID { return rowID{key, at.UnixMilli()} }

func (id rowID) String() string {
	return fmt.Sprintf("the row of %s at %s", id.key, time.UnixMilli(id.at).UTC().Format("15:04:05.000"))
}

// table holds the rows of a model.
type table map[rowID]values

// ledger compares the rows of one feature with its model.
type ledger struct {
	feature
	verdict   *Verdict
	got       map[rowID]row
	unchecked []row
	// edits has, for each edit, the time after which no window may begin with an older query.
	edits []time.Time
	// versions has the version of the query that has written the rows of each window, by the window's end.
	versions map[int64]int64
}

func newLedger(f feature, v *Verdict) *ledger {
	if f.decode == nil {
		f.decode = decodeRow
	}
	return &ledger{feature: f, verdict: v, got: map[rowID]row{}, versions: map[int64]int64{}}
}

func decodeRow(value []byte) (r row, err error) {
	err = json.Unmarshal(value, &r)
	return r, err
}

// add takes the next record of the feature's topic, and makes the checks that need no model.
func (l *ledger) add(record *eventlog.Record) {
	v := l.verdict
	v.Rows++
	r, err := l.decode(record.Value)
	if err != nil {
		v.Note(&v.Wrong, "%s: cannot read the row %s: %v", l.name, record.Value, err)
		return
	}
	id := idOf(r.Key, r.At)
	for _, header := range record.Headers {
		if header.Key == "gemello-incomplete" {
			v.Note(&v.Incomplete, "%s: %s is marked as incomplete", l.name, id)
		}
	}
	earlier, seen := l.got[id]
	isRevision := l.revised && r.N > earlier.N && string(eventlog.HeaderValue(record, "kind")) == "update"
	if seen && !isRevision {
		v.Note(&v.Repeated, "%s: %s was written twice, with %+v and then %+v", l.name, id, earlier.values, r.values)
		return
	}
	if l.editable.Size > 0 {
		l.checkVersion(id, r)
	}
	l.got[id] = r
	l.unchecked = append(l.unchecked, r)
}

// checkVersion checks that each edit takes over in time, and at one window boundary for all keys.
func (l *ledger) checkVersion(id rowID, r row) {
	v := l.verdict
	due, _ := slices.BinarySearchFunc(l.edits, r.At.Add(-l.editable.Size), time.Time.Compare)
	if r.Version <= int64(due) {
		v.Note(&v.Wrong, "%s: %s is from version %d of the query, but version %d should have taken over", l.name, id, r.Version, due+1)
	}
	for end, version := range l.versions {
		if (end <= id.at && version > r.Version) || (end >= id.at && version < r.Version) {
			v.Note(&v.Wrong, "%s: %s is from version %d of the query, which overlaps version %d", l.name, id, r.Version, version)
			break
		}
	}
	l.versions[id.at] = r.Version
}

// check compares the new rows with the model. The messages must have been read after the rows, so that
// they include the input of every row. It returns the rows up to a time that the hub has yet to write.
func (l *ledger) check(messages []message, until time.Time) (missing []rowID) {
	v := l.verdict
	rows := l.model(messages)
	for _, r := range l.unchecked {
		id := idOf(r.Key, r.At)
		want, expected := rows[id]
		want.S *= max(r.Version, 1)
		switch {
		case !expected:
			v.Note(&v.Wrong, "%s: %s has %+v, but should not exist", l.name, id, r.values)
		case l.revised && r.N < want.N: // the row counts as missing until its revision comes
		case r.values != want:
			v.Note(&v.Wrong, "%s: %s has %+v instead of %+v", l.name, id, r.values, want)
		}
	}
	l.unchecked = nil
	if l.revised { // a revision is due by the arrival of its message, however old its window is
		rows = l.model(slices.DeleteFunc(slices.Clone(messages), func(m message) bool { return m.at.After(until) }))
	}
	for id, want := range rows {
		got, written := l.got[id]
		if id.at <= until.UnixMilli() && (!written || (l.revised && got.N < want.N)) {
			missing = append(missing, id)
		}
	}
	return missing
}
