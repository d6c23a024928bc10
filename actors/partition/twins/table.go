package twins

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/windows"
)

// Options configure a Table.
type Options struct {
	Paths    [][]string // of the twin columns, as sql.Scanner.TwinPaths returns them
	Enriched bool       // the table also has the values of message enrichments
	// Selectors, unless nil, make the table keep the [Selection] of each device. The list may be empty.
	Selectors []*query.Query
	// MaxBytes limits a table without scratch space; 0: there is no limit. A full table still stores
	// selections, but the columns of a twin with new values are NULL.
	MaxBytes int64

	Budget  *windows.Budget // nil: all twins stay in memory
	Scratch windows.Scratch // for twins that do not fit the budget; nil: all stay in memory
	Prefix  []byte          // of the table's keys in Scratch
}

// Table maps each device and module of a partition to the columns of its twin.
//
// Twins with the same values share one row, so a million devices at a thousand sites take
// 32 MiB, and a lookup decodes nothing. The table has one version of each twin, so frequent patches
// take no memory.
//
// While more than half of the budget is in use, further twins go to the scratch space. The other
// half is left to windows. Where a twin is kept has no effect on the result.
type Table struct {
	o           Options
	enrichments []twinhistory.Enrichment
	enrichFrom  int64 // the first offset that the enrichments apply to

	owners   index           // by device.Ref.Key; they take precedence over the scratch space
	numbered []*row          // by their number; the first is nil
	free     []uint32        // numbers without a row
	rows     map[string]*row // by their text
	missing  *row            // of a sender without a twin
	bytes    int64           // booked on the budget
	dropped  bool            // MaxBytes has made some columns NULL

	spilled     int64           // writes to the scratch space
	cache       map[string]*row // twins that were read from the scratch space lately
	cachedBytes int64

	text, key []byte      // buffers
	unread    device.Twin // stands for a twin of which the table only notes that it exists
}

// A table may take leastBytes whatever the budget says, and as much again for its cache.
const leastBytes = 512 << 10

// New returns an empty table.
func New(o Options) *Table {
	t := &Table{o: o}
	t.empty()
	return t
}

// Has reports whether the table was made for these columns.
func (t *Table) Has(paths [][]string, enriched bool) bool {
	return t.o.Enriched == enriched && slices.EqualFunc(t.o.Paths, paths, slices.Equal)
}

// Enriched reports whether the table has the values of message enrichments.
func (t *Table) Enriched() bool { return t.o.Enriched }

// Reset removes all twins, and sets the enrichments that apply from an offset on.
func (t *Table) Reset(enrichments []twinhistory.Enrichment, from int64) error {
	if t.enrichments, t.enrichFrom = nil, from; t.o.Enriched {
		t.enrichments = enrichments
	}
	spilled := t.spilled > 0
	t.empty()
	if !spilled {
		return nil
	}
	return t.o.Scratch.DeleteRange(t.o.Prefix, partition.PrefixEnd(t.o.Prefix))
}

// Release gives back the memory of a table that is discarded together with its scratch space.
func (t *Table) Release() { t.empty() }

func (t *Table) empty() {
	t.book(-t.bytes)
	t.owners, t.numbered, t.free = newIndex(), []*row{nil}, nil
	t.rows, t.cache = map[string]*row{}, map[string]*row{}
	t.spilled, t.cachedBytes, t.dropped = 0, 0, false
	t.missing, _ = parseRow(t.appendRow(nil, "", nil, nil)) // it has only nulls and encoded strings
}

func (t *Table) book(bytes int64) {
	if t.bytes += bytes; t.o.Budget != nil {
		t.o.Budget.Add(bytes)
	}
}

// Size returns the bytes that the table takes in memory, and whether it has twins on disk.
func (t *Table) Size() (bytes int64, spilled bool) { return t.bytes + t.cachedBytes, t.spilled > 0 }

// Dropped reports whether the table has left out columns since the last Reset, because it was full.
func (t *Table) Dropped() bool { return t.dropped }

// Add is Set, unless the table already knows the key's twin, or knows that the key has none.
func (t *Table) Add(key, twin []byte) error {
	if t.owners.get(partition.Text(key)) != 0 {
		return nil
	}
	if t.spilled > 0 {
		if text, err := t.o.Scratch.Get(t.scratchKey(partition.Text(key))); err != nil || text != nil {
			return err
		}
	}
	return t.put(key, twin)
}

// Set stores the columns of a binary device.Twin. An empty twin deletes the key.
func (t *Table) Set(key, twin []byte) error {
	if len(twin) > 0 {
		return t.put(key, twin)
	}
	t.remove(key)
	if t.spilled == 0 {
		return nil
	}
	k := t.scratchKey(partition.Text(key))
	return t.o.Scratch.DeleteRange(k, append(slices.Clone(k), 0))
}

func (t *Table) put(key, encoded []byte) error {
	if len(t.missing.values) == 0 {
		return nil // there are no columns
	}
	var twin *device.Twin
	if len(encoded) > 0 && len(t.o.Paths)+len(t.enrichments)+len(t.o.Selectors) == 0 {
		twin = &t.unread
	} else if len(encoded) > 0 {
		twin = new(device.Twin)
		if err := twin.UnmarshalBinary(encoded); err != nil {
			return fmt.Errorf("cannot read the twin of device or module %q: %w", key, err)
		}
	}
	t.text = t.appendRow(t.text[:0], partition.Text(key), twin, twin)
	if old := t.numbered[t.owners.get(partition.Text(key))]; old != nil && old.text == string(t.text) {
		return nil
	}
	t.remove(key)
	if b := t.o.Budget; b != nil && t.o.Scratch != nil && t.bytes > leastBytes && b.Used() > b.Limit()/2 {
		return t.spill(key)
	}
	r := t.rows[string(t.text)]
	if r == nil && t.o.MaxBytes > 0 && t.bytes >= t.o.MaxBytes && len(t.o.Paths) > 0 {
		t.text, t.dropped = t.appendRow(t.text[:0], partition.Text(key), twin, nil), true
		r = t.rows[string(t.text)]
	}
	if r == nil {
		var err error
		if r, err = parseRow(slices.Clone(t.text)); err != nil {
			return err
		}
		t.keep(r)
	}
	r.owners++
	t.book(t.owners.add(partition.Text(key), r.number))
	return nil
}

// keep gives a new row its number.
func (t *Table) keep(r *row) {
	if n := len(t.free); n > 0 {
		r.number, t.free = t.free[n-1], t.free[:n-1]
		t.numbered[r.number] = r
	} else {
		r.number, t.numbered = uint32(len(t.numbered)), append(t.numbered, r)
	}
	t.rows[r.text] = r
	t.book(r.bytes)
}

// spill writes the row in t.text to the scratch space.
func (t *Table) spill(key []byte) error {
	if t.spilled == 0 { // a table that was released may have left twins there
		if err := t.o.Scratch.DeleteRange(t.o.Prefix, partition.PrefixEnd(t.o.Prefix)); err != nil {
			return err
		}
	}
	t.spilled++
	return t.o.Scratch.Set(t.scratchKey(partition.Text(key)), t.text)
}

// remove takes a key out of memory.
func (t *Table) remove(key []byte) {
	delete(t.cache, string(key))
	r := t.numbered[t.owners.remove(partition.Text(key))]
	if r == nil {
		return
	}
	if r.owners--; r.owners == 0 {
		delete(t.rows, r.text)
		t.numbered[r.number], t.free = nil, append(t.free, r.number)
		t.book(-r.bytes)
	}
}

func (t *Table) scratchKey(key string) []byte {
	return append(slices.Clip(t.o.Prefix), key...)
}

// Touch brings the twins of the devices whose messages come next into the processor's cache.
func (t *Table) Touch(deviceIDs [][]byte) {
	const cached = 1024 // fewer twins stay in the cache anyway
	if t.owners.count > cached {
		t.owners.touch(deviceIDs)
	}
}

// Sender is what the table knows about the sender of a message.
type Sender struct {
	Columns     []windows.Value // the values at the table's paths
	enrichments []twinhistory.Enrichment
	values      []windows.Value // of the enrichments
}

// Find fills in the sender of the message at an offset. A module has a twin of its own. The values
// never change, so the caller may keep them.
func (t *Table) Find(s *Sender, deviceID, moduleID string, offset int64) (err error) {
	key := deviceID
	if moduleID != "" {
		t.key = append(append(append(t.key[:0], deviceID...), 0), moduleID...)
		key = partition.Text(t.key)
	}
	r := t.numbered[t.owners.get(key)]
	if r == nil {
		if r, err = t.findSpilled(key); err != nil {
			return err
		}
	}
	n := len(t.o.Paths)
	s.Columns, s.values, s.enrichments = r.values[:n], r.values[n:], nil
	if offset >= t.enrichFrom {
		s.enrichments = t.enrichments
	}
	return nil
}

func (t *Table) findSpilled(key string) (*row, error) {
	if t.spilled == 0 {
		return t.missing, nil
	}
	if r := t.cache[key]; r != nil {
		return r, nil
	}
	text, err := t.o.Scratch.Get(t.scratchKey(key))
	if err != nil || text == nil {
		return t.missing, err
	}
	r, size := t.rows[string(text)], cacheEntryBytes+int64(len(key))
	if r == nil {
		if r, err = parseRow(slices.Clone(text)); err != nil {
			return nil, err
		}
		size += r.bytes
	}
	if t.cachedBytes += size; t.cachedBytes > leastBytes {
		clear(t.cache)
		t.cachedBytes = size
	}
	t.cache[strings.Clone(key)] = r
	return r, nil
}

// Enrichment returns the value of the enrichment with a key, in any case.
func (s *Sender) Enrichment(key string) (value string, ok bool) {
	for i := range s.enrichments {
		if strings.EqualFold(s.enrichments[i].Key, key) {
			return s.values[i].Str(), true
		}
	}
	return "", false
}

// Enrichments yields the keys and values of all enrichments.
func (s *Sender) Enrichments(yield func(key, value string) bool) {
	for i := range s.enrichments {
		if !yield(s.enrichments[i].Key, s.values[i].Str()) {
			return
		}
	}
}
