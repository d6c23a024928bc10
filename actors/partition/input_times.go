package partition

import (
	"sort"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// inputTime describes the input from which the outputs from an index on were computed.
type inputTime struct {
	from  int
	at    windows.Tick
	cause string // see device.HeaderCause
}

// NoteInput records the time of the input from which the next outputs are computed, and its cause
// if it has one. The timestamp of an output is the time of its commit, which does not reveal that the
// input was old.
func (e *Effects) NoteInput(at windows.Tick, cause []byte) {
	n := len(e.inputs)
	switch {
	case n > 0 && e.inputs[n-1].at == at && e.inputs[n-1].cause == string(cause):
	case n > 0 && e.inputs[n-1].from >= len(e.outputs):
		e.inputs[n-1].at, e.inputs[n-1].cause = at, string(cause)
	default:
		e.inputs = append(e.inputs, inputTime{len(e.outputs), at, string(cause)})
	}
}

// HasInputTimes reports whether NoteInput was called.
func (e *Effects) HasInputTimes() bool { return len(e.inputs) > 0 }

// AppendHeadersWithInput is AppendHeaders for a row that leads to an action. It adds the header
// [device.HeaderInputTime] if the row's input is from before the time old. The header's value is 0
// if the input is also from before the time replayed. It adds [device.HeaderCause] if the input has
// a cause.
func (e *Effects) AppendHeadersWithInput(dst []byte, i int, old, replayed time.Time) []byte {
	n := sort.Search(len(e.inputs), func(n int) bool { return e.inputs[n].from > i })
	if n == 0 {
		return e.AppendHeaders(dst, i)
	}
	input := &e.inputs[n-1]
	more := make([]Header, 0, 2)
	if ms := int64(input.at / windows.Millisecond); ms < old.UnixMilli() {
		if ms < replayed.UnixMilli() {
			ms = 0
		}
		var digits [20]byte
		more = append(more, Header{Key: device.HeaderInputTime, Value: strconv.AppendInt(digits[:0], ms, 10)})
	}
	if input.cause != "" {
		more = append(more, Header{Key: device.HeaderCause, Value: []byte(input.cause)})
	}
	return e.AppendHeadersWith(dst, i, more...)
}
