package partition

import (
	"sort"
	"strconv"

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

// AppendHeadersWithInput is AppendHeaders for a row that leads to an action. If the row's input is
// older than a time, it adds the header [device.HeaderInputTime].
func (e *Effects) AppendHeadersWithInput(dst []byte, i int, before windows.Tick) []byte {
	n := sort.Search(len(e.inputs), func(n int) bool { return e.inputs[n].from > i })
	if n == 0 || e.inputs[n-1].at >= before {
		return e.AppendHeaders(dst, i)
	}
	var digits [20]byte
	return e.AppendHeadersWith(dst, i, device.HeaderInputTime, strconv.AppendInt(digits[:0], int64(e.inputs[n-1].at/windows.Millisecond), 10))
}
