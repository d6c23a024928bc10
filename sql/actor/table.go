package actor

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Table has the state and the timers of one actor's keys on one partition. Like the containers of package
// rowstore, it keeps its first error for Err, and must then be thrown away.
type Table struct {
	storage stage.Storage
	ttl     windows.Tick // 0: keys do not expire
	write   func(key, value []byte)

	// keys has encoded instances, which are replaced but never changed. The timer of an entry may be
	// earlier than necessary, because each postponement of an evicted key would leave a timer on disk.
	keys     hiddenKeys
	progress Progress
	inputEnd windows.Tick

	// What the next Flush writes.
	changes      []change
	changedBytes int
	moved        bool

	// Synced is how much of its topic the table is known to have.
	Synced Synced
	stale  bool // the store may have keys that the table lacks

	buf []byte
	err error
}

// hiddenKeys is a *rowstore.Map. It hides that type from importers, which would compile its
// generic code again.
type hiddenKeys any

func keysOf(t *Table) *rowstore.Map[stored] { return t.keys.(*rowstore.Map[stored]) }

type stored struct {
	value  []byte
	change int // the place of the key in Table.changes, counted from 1, if that place still has the key
}

// change has a nil value if its key has ended.
type change struct{ key, value []byte }

// maxChangedBytes bounds the changes that wait for a commit. The core does not count them as output.
const maxChangedBytes = 1 << 20

// NewTable returns an empty table. write receives the records for the actor's topic, and must copy them.
func NewTable(storage stage.Storage, ttl windows.Tick, write func(key, value []byte)) *Table {
	return &Table{
		storage: storage, ttl: ttl, write: write, inputEnd: rowstore.Never, stale: true,
		keys: rowstore.NewMap(storage.Part(keysPart), rowstore.Codec[stored]{
			Append: func(dst []byte, s *stored) []byte { return append(dst, s.value...) },
			Decode: func(b []byte, s *stored) error { s.value = b; return nil },
			Size:   func(s *stored) int { return cap(s.value) },
		}),
	}
}

// Err returns the first error in reading or writing state.
func (t *Table) Err() error { return cmp.Or(t.err, keysOf(t).Err()) }

// Size reports how much the table holds.
func (t *Table) Size() stage.Size { return keysOf(t).Size() }

// Release returns the memory of a table that is thrown away to the budget.
func (t *Table) Release() { keysOf(t).Release() }

// read fills in the instance of a key, and reports whether the key exists.
func (t *Table) read(key []byte, in *instance) bool {
	e := keysOf(t).Peek(key)
	if e == nil {
		*in = instance{timers: in.timers[:0]}
		return false
	}
	t.err = cmp.Or(t.err, in.decode(e.Value.value))
	return true
}

// put stores the instance of a key, and ends the key if the instance is empty.
func (t *Table) put(key []byte, in *instance) {
	var value []byte
	if !in.empty() {
		t.buf = in.append(t.buf[:0])
		value = slices.Clone(t.buf)
	} else if keysOf(t).Peek(key) == nil {
		return
	}
	e, _ := keysOf(t).Open(key)
	if i := e.Value.change; i > 0 && i <= len(t.changes) && bytes.Equal(t.changes[i-1].key, key) {
		t.changedBytes += len(value) - len(t.changes[i-1].value)
		t.changes[i-1].value = value
	} else {
		t.changes = append(t.changes, change{e.Key(), value})
		t.changedBytes, e.Value.change = t.changedBytes+len(key)+len(value)+changeOverhead, len(t.changes)
	}
	setEntry(t, e, value, in)
	if t.changedBytes > maxChangedBytes {
		t.Flush()
	}
}

const changeOverhead = 48

func setEntry(t *Table, e *rowstore.Entry[stored], value []byte, in *instance) {
	if value == nil {
		keysOf(t).Delete(e)
		return
	}
	e.Value.value = value
	keysOf(t).SetTimer(e, min(e.Timer(), t.firstTimer(in).at))
}

// firstTimer returns what is due next for an instance. A timer without a name is the end of state_ttl.
func (t *Table) firstTimer(in *instance) timer {
	first := timer{at: rowstore.Never}
	if i := slices.IndexFunc(in.timers, func(o timer) bool { return !o.frozen }); i >= 0 {
		first = in.timers[i]
	}
	// After the end of a dry run's input, a key expires only if it would otherwise get another call.
	if end := in.lastRow + t.ttl; t.ttl > 0 && end < first.at && (end < t.inputEnd || first.name != "") {
		return timer{at: end}
	}
	return first
}

// nextDue looks at the first key that may have a timer before a limit, and fills in its instance. The key
// is nil if there is none. due is false if the key's timer has been postponed or cleared.
func (t *Table) nextDue(limit windows.Tick, in *instance) (key []byte, first timer, due bool) {
	e, at := keysOf(t).Next(limit)
	if e == nil {
		return nil, first, false
	}
	if t.err = cmp.Or(t.err, in.decode(e.Value.value)); t.err != nil {
		return nil, first, false
	}
	first = t.firstTimer(in)
	keysOf(t).SetTimer(e, first.at) // the timer stays due until its call is complete
	return e.Key(), first, first.at <= at
}

// Flush writes the keys that have changed, and the position. The core calls it for each commit.
func (t *Table) Flush() {
	for _, c := range t.changes {
		t.buf = append(append(t.buf[:0], KeyPrefix...), c.key...)
		t.write(t.buf, c.value)
	}
	if t.moved {
		t.progress.prune()
		t.write([]byte(ProgressKey), t.progress.Append(t.buf[:0]))
	}
	if clear(t.changes); len(t.changes) == 0 {
		t.changes, t.buf = nil, nil // an idle actor keeps no buffers
	}
	t.changes, t.changedBytes, t.moved = t.changes[:0], 0, false
}

// EndInput says that the input of a dry run ends at a time. From then on, a timer that another timer sets
// does not fire, or a periodic timer would keep the dry run from ending.
func (t *Table) EndInput(at windows.Tick) { t.inputEnd = at }

// HasTimers reports whether a timer may still fire.
func (t *Table) HasTimers() bool { return keysOf(t).Due(rowstore.Never) }
