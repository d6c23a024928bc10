package windows

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// ErrState is wrapped by errors about saved bytes that can't be read: damage,
// or another version's format.
var ErrState = errors.New("the saved state of the pipeline is corrupt (check the node's disk)")

// Versions of saved clocks; the second has a look at the node's clocks. Clocks
// without one are written in the first.
const (
	timelineVersion1 = 1
	timelineVersion2 = 2
)

// AppendBinary appends the clocks, not the policy, in a form that depends on
// them alone: version, mode, A, M, W, the guard if there is one, the number of
// keys above the floor, and each with its M and W in the order of the keys.
func (t *Timeline) AppendBinary(dst []byte) []byte {
	version := byte(timelineVersion1)
	if t.guard != (Guard{}) {
		version = timelineVersion2
	}
	dst = append(dst, version, byte(t.mode))
	dst = binary.BigEndian.AppendUint64(dst, uint64(t.arrival))
	dst = binary.BigEndian.AppendUint64(dst, uint64(t.clock.newest))
	dst = binary.BigEndian.AppendUint64(dst, uint64(t.clock.watermark))
	if version == timelineVersion2 {
		dst = binary.BigEndian.AppendUint64(dst, uint64(t.guard.Wall))
		dst = binary.BigEndian.AppendUint64(dst, uint64(t.guard.Idle))
	}
	floor := t.Floor()
	names := make([]string, 0, len(t.keys))
	for k, c := range t.keys {
		if c.watermark > floor {
			names = append(names, k)
		}
	}
	slices.Sort(names)
	dst = binary.AppendUvarint(dst, uint64(len(names)))
	for _, k := range names {
		c := t.keys[k]
		dst = binary.AppendUvarint(dst, uint64(len(k)))
		dst = append(dst, k...)
		dst = binary.BigEndian.AppendUint64(dst, uint64(c.newest))
		dst = binary.BigEndian.AppendUint64(dst, uint64(c.watermark))
	}
	return dst
}

// Restore sets the clocks to what AppendBinary wrote. On error, which wraps
// ErrState, the timeline is unchanged.
func (t *Timeline) Restore(b []byte) error {
	bad := func(what string) error {
		return fmt.Errorf("cannot decode the saved watermarks: %s; %w", what, ErrState)
	}
	if len(b) < 26 {
		return bad("truncated")
	}
	if b[0] != timelineVersion1 && b[0] != timelineVersion2 {
		return bad(fmt.Sprintf("version %d is unknown", b[0]))
	}
	if TimeMode(b[1]) != t.mode {
		return bad("they were saved with a different TIMESTAMP BY clause")
	}
	tick := func(b []byte) Tick { return Tick(binary.BigEndian.Uint64(b)) }
	inRange := func(x Tick) bool { return x == Unset || x >= MinTick-MaxSpan && x <= MaxTick }
	r := *t
	r.arrival, r.clock = tick(b[2:]), clock{tick(b[10:]), tick(b[18:])}
	if !inRange(r.arrival) || !inRange(r.clock.newest) || !inRange(r.clock.watermark) {
		return bad("a clock is out of range")
	}
	guard := Guard{}
	if b[0] == timelineVersion2 {
		if len(b) < 42 {
			return bad("truncated")
		}
		guard = Guard{tick(b[26:]), tick(b[34:])}
		if guard == (Guard{}) || !inRange(guard.Wall) || !inRange(guard.Idle) {
			return bad("the saved node time is out of range")
		}
		b = b[16:]
	}
	r.SetGuard(guard)
	n, used := binary.Uvarint(b[26:])
	if used <= 0 || n > uint64(len(b)) {
		return bad("invalid number of keys")
	}
	b = b[26+used:]
	r.keys = make(map[string]clock, n)
	for range n {
		l, used := binary.Uvarint(b)
		if used <= 0 || l > uint64(len(b)) || uint64(len(b)-used) < l+16 {
			return bad("truncated key")
		}
		b = b[used:]
		c := clock{tick(b[l:]), tick(b[l+8:])}
		if !inRange(c.newest) || !inRange(c.watermark) {
			return bad("a clock is out of range")
		}
		r.keys[string(b[:l])] = c
		b = b[l+16:]
	}
	if len(b) != 0 {
		return bad("unexpected bytes after the end")
	}
	r.sweepAt = max(leastKeySweep, 2*len(r.keys))
	*t = r
	return nil
}
