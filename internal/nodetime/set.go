package nodetime

import (
	"fmt"
	"time"
	"unsafe"
)

// instant is how package time keeps a time with a monotonic reading: seconds since
// 1885 and nanoseconds in wall, the reading in ext.
type instant struct {
	wall uint64
	_    int64
	_    *time.Location
}

const (
	hasMonotonic = 1 << 63
	secondShift  = 30
)

// Set returns t as the clock would have read it had it been set by so much, in whole
// seconds: another time of day, the same monotonic reading. Package time has no way to
// make such a time, and without it no test could tell a clock that was set from time
// that has passed. A time without a monotonic reading is moved.
func Set(t time.Time, by time.Duration) time.Time {
	by = by.Truncate(time.Second)
	out := t
	i := (*instant)(unsafe.Pointer(&out))
	if by == 0 || i.wall&hasMonotonic == 0 {
		return t.Add(by)
	}
	i.wall += uint64(int64(by/time.Second)) << secondShift
	if !out.Round(0).Equal(t.Round(0).Add(by)) || out.Sub(t) != 0 {
		panic(fmt.Sprintf("nodetime: cannot shift the time %v by %v: the result is out of range, or this Go version stores times differently", t, by))
	}
	return out
}
