package actor

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"unsafe"

	"github.com/gemello/gemello/windows"
)

// The key of a record in an actor's topic is ProgressKey, or KeyPrefix followed by the tuple of a key.
const (
	ProgressKey = "p"
	KeyPrefix   = "k"

	formatVersion = 1
)

var errRecord = fmt.Errorf("a record of an actor's state is damaged or from a newer version of gemello: %w", windows.ErrState)

// instance is the actor of one key.
type instance struct {
	lastRow windows.Tick // from which state_ttl counts
	since   int64        // an offset of the device log at which the key's device existed, or 0
	timers  []timer      // by time, then by name
	state   []byte       // JSON; empty for {}
}

type timer struct {
	at   windows.Tick
	name string
	// frozen is set in a dry run for a timer that will not fire: see [Table.EndInput].
	frozen bool
}

func (in *instance) empty() bool { return len(in.state)+len(in.timers) == 0 }

func (in *instance) clearTimer(name string) {
	in.timers = slices.DeleteFunc(in.timers, func(t timer) bool { return t.name == name })
}

func (in *instance) setTimer(t timer) {
	in.clearTimer(t.name)
	i, _ := slices.BinarySearchFunc(in.timers, t, func(a, b timer) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.name, b.name)) })
	in.timers = slices.Insert(in.timers, i, t)
}

func (in *instance) append(dst []byte) []byte {
	dst = appendNumbers(append(dst, formatVersion), int64(in.lastRow), in.since, int64(len(in.timers)))
	for _, t := range in.timers {
		size := int64(len(t.name))
		if t.frozen {
			size = -size
		}
		dst = append(appendNumbers(dst, int64(t.at-in.lastRow), size), t.name...)
	}
	return append(dst, in.state...)
}

// decode reads what append has written. The instance refers to b, which must never change.
func (in *instance) decode(b []byte) error {
	r := newReader(b)
	in.lastRow, in.since, in.timers = windows.Tick(r.number()), r.number(), in.timers[:0]
	for n := r.number(); n > 0 && r.err == nil; n-- {
		at, size := in.lastRow+windows.Tick(r.number()), r.number()
		length := max(size, -size)
		if length <= 0 || length > int64(len(r.rest)) {
			return errRecord
		}
		in.timers, r.rest = append(in.timers, timer{at, unsafe.String(&r.rest[0], length), size < 0}), r.rest[length:]
	}
	in.state = r.rest
	return r.err
}

func appendNumbers(dst []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		dst = binary.AppendVarint(dst, n)
	}
	return dst
}

// reader reads the numbers that follow a format version, and keeps the first error.
type reader struct {
	rest []byte
	err  error
}

func newReader(b []byte) reader {
	if len(b) == 0 || b[0] != formatVersion {
		return reader{err: errRecord}
	}
	return reader{rest: b[1:]}
}

func (r *reader) number() int64 {
	v, n := binary.Varint(r.rest)
	if n <= 0 {
		r.rest, r.err = nil, errRecord
		return 0
	}
	r.rest = r.rest[n:]
	return v
}
