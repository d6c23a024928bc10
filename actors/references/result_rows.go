package references

import (
	"crypto/sha256"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// labelOverhead is the memory of one entry in a map of [newestWindows].
const labelOverhead = 64

// newestWindows decides which record of a result topic is a key's row. A repair writes the rows of old windows
// again, so the key's last record need not be of its newest window.
type newestWindows struct {
	held      map[string]heldRow         // by key, unless the key's row has no label
	withdrawn map[rowIdentity]rowid.Rank // the best withdrawal of each row
	// lostRow says that a held row has been withdrawn, so that the topic must be read again.
	lostRow bool
}

// rowIdentity is a hash of [rowid.Label.AppendIdentity], whose group can be long.
type rowIdentity [16]byte

// heldRow has what is needed of the label of a key's row.
type heldRow struct {
	identity rowIdentity
	end      windows.Tick
	rank     rowid.Rank
}

// takes notes a record, and reports whether the record replaces the row of its key.
func (w *newestWindows) takes(key string, r *eventlog.Record) bool {
	var label rowid.Label
	header := eventlog.HeaderValue(r, rowid.Header)
	if header == nil || len(r.Value) == 0 || label.Parse(header, r.Key) != nil {
		delete(w.held, key)
		return true
	}

	sum := sha256.Sum256(label.AppendIdentity(nil))
	row := heldRow{identity: rowIdentity(sum[:]), end: label.End, rank: label.Rank()}
	held, isHeld := w.held[key]
	isSameRow := isHeld && held.identity == row.identity && !label.Loose

	withdrawal, wasWithdrawn := w.withdrawn[row.identity]
	switch {
	case wasWithdrawn && !label.Loose && withdrawal.Beats(row.rank):
		// The withdrawal may come later in the topic, if the topic is being read again.
		return false

	case label.Withdrawn:
		if w.withdrawn == nil {
			w.withdrawn = map[rowIdentity]rowid.Rank{}
		}
		w.withdrawn[row.identity] = row.rank
		w.lostRow = w.lostRow || (isSameRow && row.rank.Beats(held.rank))
		return false

	case isHeld && row.end < held.end:
		// The key has a newer window.
		return false

	case isSameRow && !row.rank.Beats(held.rank):
		// The window has a better version.
		return false
	}

	if w.held == nil {
		w.held = map[string]heldRow{}
	}
	w.held[key] = row
	return true
}

// labelBytes returns the memory that the decisions take.
func (w *newestWindows) labelBytes() int { return (len(w.held) + len(w.withdrawn)) * labelOverhead }
