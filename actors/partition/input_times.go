package partition

import (
	"sort"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// inputTime is the time of the input from which the outputs from an index on were computed.
type inputTime struct {
	from int
	at   windows.Tick
}

// NoteInput records the time of the input from which the next outputs are computed. The timestamp
// of an output is the time of its commit, which does not reveal that the input was old.
func (e *Effects) NoteInput(at windows.Tick) {
	n := len(e.inputs)
	switch {
	case n > 0 && e.inputs[n-1].at == at:
	case n > 0 && e.inputs[n-1].from >= len(e.outputs):
		e.inputs[n-1].at = at
	default:
		e.inputs = append(e.inputs, inputTime{len(e.outputs), at})
	}
}

// HasInputTimes reports whether NoteInput was called.
func (e *Effects) HasInputTimes() bool { return len(e.inputs) > 0 }

// AppendHeadersWithInput is AppendHeaders for a row that leads to an action. It adds the header
// [device.HeaderInputTime] if the row's input is from before the time old. The header's value is 0
// if the input is also from before the time replayed.
func (e *Effects) AppendHeadersWithInput(dst []byte, i int, old, replayed time.Time) []byte {
	n := sort.Search(len(e.inputs), func(n int) bool { return e.inputs[n].from > i })
	if n == 0 {
		return e.AppendHeaders(dst, i)
	}
	ms := int64(e.inputs[n-1].at / windows.Millisecond)
	switch {
	case ms >= old.UnixMilli():
		return e.AppendHeaders(dst, i)
	case ms < replayed.UnixMilli():
		ms = 0
	}
	var digits [20]byte
	return e.AppendHeadersWith(dst, i, device.HeaderInputTime, strconv.AppendInt(digits[:0], ms, 10))
}
