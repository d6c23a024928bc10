package births

import (
	"bytes"
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/payload/sparkplug"
)

// Limits are bytes of memory. Each limit applies once to the current births, and once more to the replaced
// births that a replay still needs.
type Limits struct {
	Sender int // for the births of one sender
	Total  int
}

// DefaultLimits returns the limits of a pipeline on one partition. They are part of the processing
// rules, because a standby copy must evict the same births as the owner.
func DefaultLimits() Limits { return Limits{Sender: 4 << 20, Total: 16 << 20} }

// Write receives a change of a table. A nil value deletes the key.
type Write func(key string, value []byte)

// Table has the births of all scopes, each with the offsets for which it holds.
//
// # Bounds
//
// When the current births exceed a limit, the sender that has the most loses its oldest birth. A birth that
// is replaced or evicted is retired: it stays until no replay can begin at an offset that it holds for. A
// retired birth cannot be dropped earlier, so the table refuses new births while it has too many of those.
//
// # Invariant
//
// What [Table.At] returns for an offset that the pipeline has passed never changes until [Table.Forget].
type Table struct {
	// Dropped counts the births that were evicted or refused.
	Dropped int64

	limits  Limits
	write   Write
	scopes  map[sparkplug.Scope][]*version // the oldest first
	senders map[string]*sender
	retired []*version // in the order of their ends
	usage
	next int64 // the table knows all births below this offset
}

// version is a birth that holds for the records after the offset from, up to and including until.
type version struct {
	scope       sparkplug.Scope
	birth       *sparkplug.Birth
	from, until int64
}

// open is the end of a current birth.
const open = math.MaxInt64

// versionBytes is about the memory of a version and its entries in the table.
const versionBytes = 256

func (v *version) size() int {
	return versionBytes + len(v.scope.Sender) + len(v.scope.Path) + v.birth.Size()
}

type usage struct{ currentBytes, retiredBytes int }

type sender struct {
	current []*version // the oldest first
	usage
}

// New returns an empty table.
func New(limits Limits, write Write) *Table {
	return &Table{limits: limits, write: write, scopes: map[sparkplug.Scope][]*version{}, senders: map[string]*sender{}}
}

// Size returns about how many bytes of memory the table takes.
func (t *Table) Size() int { return t.currentBytes + t.retiredBytes }

// At returns the birth that holds for the record at an offset, or nil.
func (t *Table) At(scope sparkplug.Scope, offset int64) *sparkplug.Birth {
	if v := t.versionAt(scope, offset); v != nil {
		return v.birth
	}
	return nil
}

func (t *Table) versionAt(scope sparkplug.Scope, offset int64) *version {
	list := t.scopes[scope]
	i, _ := slices.BinarySearchFunc(list, offset, func(v *version, offset int64) int { return cmp.Compare(v.until, offset) })
	if i < len(list) && list[i].from < offset {
		return list[i]
	}
	return nil
}

// Learn takes the birth message at an offset, unless the table has had that offset before. A nil birth only
// ends the previous birth. rewind returns the oldest offset at which a replay may begin.
func (t *Table) Learn(scope sparkplug.Scope, birth *sparkplug.Birth, offset int64, rewind func() int64) {
	if offset < t.next {
		return
	}
	t.next = offset + 1
	previous := t.versionAt(scope, open)
	if previous != nil && bytes.Equal(previous.birth.Encoded(), birth.Encoded()) {
		return // most births repeat the previous birth after a reconnect
	}
	full := birth != nil && t.tooManyRetired(scope.Sender, rewind)
	if previous != nil {
		t.retire(previous, offset)
	}
	if birth == nil {
		return
	}
	v := &version{sparkplug.Scope{Sender: strings.Clone(scope.Sender), Path: scope.Path}, birth, offset, open}
	if full || v.size() > t.limits.Sender || len(scope.Sender) > maxSender {
		t.Dropped++
		return
	}
	s := t.insert(v)
	t.write(v.key(), v.value())
	for s.currentBytes > t.limits.Sender || t.currentBytes > t.limits.Total {
		victim := s
		if s.currentBytes <= t.limits.Sender {
			victim = t.largestSender()
		}
		t.retire(victim.current[0], offset)
		t.Dropped++
	}
}

// tooManyRetired reports whether the retired births that a replay needs have reached a limit. It does not
// count those that only wait for Forget, because the time of that call is not deterministic.
func (t *Table) tooManyRetired(name string, rewind func() int64) bool {
	if s := t.senders[name]; t.retiredBytes < t.limits.Total && (s == nil || s.retiredBytes < t.limits.Sender) {
		return false
	}
	var own, total int
	for _, v := range t.retired[t.retiredBefore(rewind()):] {
		if total += v.size(); v.scope.Sender == name {
			own += v.size()
		}
	}
	return own >= t.limits.Sender || total >= t.limits.Total
}

// retiredBefore counts the retired births that hold for no record from an offset on.
func (t *Table) retiredBefore(offset int64) int {
	n, _ := slices.BinarySearchFunc(t.retired, offset, func(v *version, offset int64) int { return cmp.Compare(v.until, offset) })
	return n
}

// largestSender returns the sender whose current births take the most memory. Of equal senders, it returns
// the one with the oldest birth.
func (t *Table) largestSender() (largest *sender) {
	for _, s := range t.senders {
		if len(s.current) == 0 {
			continue
		}
		if largest == nil || cmp.Or(cmp.Compare(s.currentBytes, largest.currentBytes), cmp.Compare(largest.current[0].from, s.current[0].from)) > 0 {
			largest = s
		}
	}
	return largest
}

// insert adds a current birth that is newer than all others.
func (t *Table) insert(v *version) *sender {
	s := t.senders[v.scope.Sender]
	if s == nil {
		s = &sender{}
		t.senders[v.scope.Sender] = s
	}
	t.scopes[v.scope], s.current = append(t.scopes[v.scope], v), append(s.current, v)
	s.currentBytes += v.size()
	t.currentBytes += v.size()
	return s
}

// retire ends a current birth at an offset, and stores that.
func (t *Table) retire(v *version, offset int64) {
	t.end(v, offset)
	t.write(v.key(), v.value())
}

func (t *Table) end(v *version, offset int64) {
	s, size := t.senders[v.scope.Sender], v.size()
	i, _ := slices.BinarySearchFunc(s.current, v, byOffset)
	s.current = slices.Delete(s.current, i, i+1)
	s.usage = usage{s.currentBytes - size, s.retiredBytes + size}
	t.usage = usage{t.currentBytes - size, t.retiredBytes + size}
	v.until, t.retired = offset, append(t.retired, v)
}

func byOffset(a, b *version) int { return cmp.Compare(a.from, b.from) }

// all returns the versions in the order of their offsets.
func (t *Table) all() []*version {
	list := slices.Concat(slices.Collect(maps.Values(t.scopes))...)
	slices.SortFunc(list, byOffset)
	return list
}

// EndAll ends all current births at an offset. It is for a gap in the input, which may have had newer births.
func (t *Table) EndAll(offset int64) {
	offset = max(offset, t.next-1)
	for _, v := range t.all() {
		if v.until == open {
			t.retire(v, offset)
		}
	}
}

// Forget deletes the retired births that hold for no record from an offset on.
func (t *Table) Forget(offset int64) {
	n := t.retiredBefore(offset)
	for _, v := range t.retired[:n] {
		list := t.scopes[v.scope] // a scope's births retire in their order
		if list[0], t.scopes[v.scope] = nil, list[1:]; len(list) == 1 {
			delete(t.scopes, v.scope)
		}
		s := t.senders[v.scope.Sender]
		if s.retiredBytes -= v.size(); s.usage == (usage{}) {
			delete(t.senders, v.scope.Sender)
		}
		t.retiredBytes -= v.size()
		t.write(v.key(), nil)
	}
	t.retired = slices.Delete(t.retired, 0, n)
}

// Delete deletes the records of all births. The table can then only be read.
func (t *Table) Delete() {
	for _, v := range t.all() {
		t.write(v.key(), nil)
	}
}

// SizeAt returns the size of the births that hold for the record at an offset.
func (t *Table) SizeAt(offset int64) (size int) {
	for scope := range t.scopes {
		if v := t.versionAt(scope, offset); v != nil {
			size += v.size()
		}
	}
	return size
}

// Inherit gives an empty table the births that hold in another table for the record at an offset. The other
// table must know all births below that offset.
func (t *Table) Inherit(other *Table, offset int64) {
	for _, v := range other.all() {
		if v.from < offset && offset <= v.until {
			own := &version{v.scope, v.birth, v.from, open}
			t.insert(own)
			t.write(own.key(), own.value())
		}
	}
}
