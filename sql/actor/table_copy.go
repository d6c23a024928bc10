package actor

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/windows"
)

// The parts of a table in the local store.
const (
	headerPart = 'h'
	keysPart   = 'k'
)

// Synced says that a table has all records of its topic below an offset, which was the end of the topic at
// a time. The table may also have later records: to apply those again leads to the same table.
type Synced struct {
	Offset int64
	At     windows.Tick
}

// Apply takes a record of the actor's topic.
func (t *Table) Apply(key, value []byte) (err error) {
	if string(key) == ProgressKey {
		t.progress, err = DecodeProgress(value)
		return err
	}
	key, ok := bytes.CutPrefix(key, []byte(KeyPrefix))
	var in instance
	if !ok || value != nil && in.decode(value) != nil {
		return errRecord
	}
	e, _ := keysOf(t).Open(key)
	setEntry(t, e, slices.Clone(value), &in)
	return t.Err()
}

// Save writes the changes since the last Save or Load to the local store. They must all be committed.
func (t *Table) Save(b windows.Batch) error {
	if t.stale {
		b.DeleteRange(t.storage.Part(headerPart).Prefix, t.storage.Part(keysPart+1).Prefix)
		t.stale = false
	}
	header := appendNumbers([]byte{formatVersion}, t.Synced.Offset, int64(t.Synced.At), int64(t.ttl))
	b.Set(t.storage.Part(headerPart).Prefix, t.progress.Append(header))
	return keysOf(t).Save(b)
}

// Load reads the local copy into a new table. The table stays empty if there is no copy, if usable rejects
// the copy, or if the copy's keys expire by another state_ttl.
func (t *Table) Load(usable func(Synced) bool) error {
	header, err := t.storage.Store.Get(t.storage.Part(headerPart).Prefix)
	if err != nil || header == nil {
		return err
	}
	r := newReader(header)
	synced, ttl := Synced{r.number(), windows.Tick(r.number())}, windows.Tick(r.number())
	if r.err != nil || ttl != t.ttl || !usable(synced) {
		return r.err
	}
	if t.progress, err = DecodeProgress(r.rest); err != nil {
		return err
	}
	t.Synced, t.stale = synced, false
	return keysOf(t).Load(t.storage.Store)
}
