package pipelines

import (
	"encoding/binary"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// horizon finds where the rebuild of a segment with operators must begin: before the first input
// whose time is within the reach of the watermark.
//
// It cuts the input into stretches. A stretch begins with the first record that is newer than all
// times that the previous stretch allows. A rebuild can skip the stretches whose limit lies before
// the reach. It then computes some wrong rows at first, from incomplete history, but they are
// suppressed, and they have expired from every stage when the replay arrives at the checkpoint.
//
// Why not ask each stage for the oldest record that it holds, as windows alone do: a record also
// matters by what it has prevented. After "WHERE LAG(x) IS NULL", a replay that misses the previous
// record puts a row into a window that never had it.
type horizon struct {
	reach     windows.Tick // of the longest path through the segment
	stretches []stretch
}

// stretch begins at an offset. No input before the next stretch has a time after upTo.
type stretch struct {
	offset int64
	upTo   windows.Tick
}

// stretchesInReach is about how many stretches cover the reach. A rebuild reads one more than it needs.
const stretchesInReach = 32

// newHorizon returns nil for nodes without operators.
func newHorizon(nodes []*node) *horizon {
	reach, operators := map[*node]windows.Tick{}, false
	for _, n := range nodes {
		operators = operators || n.query.Operator != nil
		reach[n.next] = max(reach[n.next], reach[n]+n.query.Reach())
	}
	if !operators {
		return nil
	}
	return &horizon{reach: reach[nil]}
}

// note takes the time of the input at an offset, and the clocks before that input.
func (h *horizon) note(p *pipeline, offset int64, t windows.Tick, before windows.Clocks) {
	n := len(h.stretches)
	if n > 0 && t <= h.stretches[n-1].upTo {
		return
	}
	length := max(h.reach/stretchesInReach, windows.Second)
	if n > 0 { // one sender can be far ahead of the watermark
		length = max(length, (h.stretches[n-1].upTo-h.stretches[0].upTo)/(2*stretchesInReach))
	}
	h.stretches = append(h.stretches, stretch{offset, t + length})
	p.rewind.mark(offset, before)
}

// oldest forgets the stretches that are out of reach, and returns where the others begin. Stages
// without state depend on no input at all.
func (h *horizon) oldest(watermark windows.Tick, empty bool) (offset int64, open bool) {
	if empty {
		h.stretches = nil
	}
	for len(h.stretches) > 0 && watermark != windows.Unset && h.stretches[0].upTo < watermark-h.reach {
		h.stretches = h.stretches[1:]
	}
	if len(h.stretches) == 0 {
		return 0, false
	}
	return h.stretches[0].offset, true
}

const horizonVersion1 = 1

func (h *horizon) append(dst []byte) []byte {
	dst = append(dst, horizonVersion1)
	for _, s := range h.stretches {
		dst = binary.AppendVarint(binary.AppendVarint(dst, s.offset), int64(s.upTo))
	}
	return dst
}

func (h *horizon) decode(b []byte) error {
	bad := fmt.Errorf("%w: cannot decode the saved replay offsets of a pipeline's operators", partition.ErrCorrupt)
	if len(b) == 0 || b[0] != horizonVersion1 {
		return bad
	}
	for h.stretches, b = nil, b[1:]; len(b) > 0; {
		offset, n := binary.Varint(b)
		upTo, m := binary.Varint(b[max(n, 0):])
		if n <= 0 || m <= 0 {
			return bad
		}
		h.stretches, b = append(h.stretches, stretch{offset, windows.Tick(upTo)}), b[n+m:]
	}
	return nil
}
