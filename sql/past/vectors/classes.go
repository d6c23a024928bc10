package vectors

import (
	"slices"
	"unsafe"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// classes divides some rows of a page into classes, within which some vectors do not vary. A function is then called
// once for each class, and a group is looked up once. Equal values can be in different classes.
//
// The rows are kept as runs, and not as a class for each row. Files are sorted by device and time, so the runs by
// device or by hour are long, and all later steps cost almost nothing for each row.
type classes struct {
	runs   []windows.Run // in the order of the rows; Group is the class
	firsts []int32       // the first row of each class
	spare  []windows.Run
	*classTable
}

// slotBits gives a classTable twice as many slots as a page has rows.
const slotBits = 14

// classTable is the memory that all classes of a goroutine share.
type classTable struct {
	slots *[1 << slotBits]classSlot // a hash table
	epoch uint32                    // of the slots that are in use
	flags []int32
}

// classSlot has the class of the rows that had the class parent, and have a word in the next vector.
type classSlot struct {
	word          int64
	parent, class int16
	epoch         uint32
}

// reset puts some rows into one class.
func (c *classes) reset(rows *rowSet) {
	c.runs, c.firsts = c.runs[:0], c.firsts[:0]
	for from, to := range rows.Ranges {
		c.runs = append(c.runs, windows.Run{From: int32(from), To: int32(to)})
	}
	if len(c.runs) > 0 {
		c.firsts = append(c.firsts, c.runs[0].From)
	}
}

// splitAll divides the classes by the values of some nodes. Those of the sender go first, while the runs are long.
func (c *classes) splitAll(nodes []*node, values []*vector, rows *rowSet) {
	for _, ofSender := range [...]bool{true, false} {
		for i, n := range nodes {
			if n.ofSender == ofSender && !n.isConstant() {
				c.split(values[i], rows)
			}
		}
	}
}

// split divides the classes of some rows by the values of a vector.
func (c *classes) split(v *vector, rows *rowSet) {
	if v.hasWords() {
		splitBy(c, v.words())
	} else if v.kind == coded {
		splitBy(c, v.codes)
	}
	c.splitFlags(v, rows)
}

// words returns the bits of the numbers or times in a vector.
func (v *vector) words() []int64 {
	if v.kind == windows.Float {
		return unsafe.Slice((*int64)(unsafe.Pointer(unsafe.SliceData(v.floats))), len(v.floats))
	}
	return v.ints
}

// splitFlags divides the classes of some rows by whether their values in a vector are present, and marked.
func (c *classes) splitFlags(v *vector, rows *rowSet) {
	for _, set := range [...]*rowSet{&v.present, &v.marked} {
		inside := both(set, rows)
		if inside == *rows || inside.IsEmpty() {
			continue
		}
		flags := resized(c.flags, history.MaxPageRows)
		for i := range flags {
			flags[i] = int32(inside[i>>6] >> (i & 63) & 1)
		}
		c.flags = flags
		splitBy(c, flags)
	}
}

func (t *classTable) clear() {
	t.epoch++
	if t.slots == nil || t.epoch == 0 {
		t.slots, t.epoch = new([1 << slotBits]classSlot), 1
	}
}

// shortRun is the length below which a run is cut into rows, because the processor could not predict where it ends.
const shortRun = 4

// cut leaves only one word in each run.
func cut[T int32 | int64](c *classes, words []T) {
	if len(c.runs) < len(words)/shortRun {
		c.runs, c.spare = cutRuns(c.spare, c.runs, words), c.runs
	} else if slices.ContainsFunc(c.runs, func(r windows.Run) bool { return r.To > r.From+1 }) {
		c.runs, c.spare = cutRows(c.spare[:0], c.runs...), c.runs
	}
}

func splitBy[T int32 | int64](c *classes, words []T) {
	c.clear()
	cut(c, words)
	c.firsts = c.firsts[:0]
	runs, slots, epoch := c.runs, c.slots, c.epoch
	for i := range runs {
		r := &runs[i]
		word, parent := int64(words[r.From]), int16(r.Group)
		at := windows.HashWord(uint64(word)+uint64(parent)<<20) >> (64 - slotBits)
		s := &slots[at]
		if s.epoch != epoch || s.word != word || s.parent != parent {
			s = c.search(at, word, r)
		}
		r.Group = int32(s.class)
	}
}

// search finds or makes the slot of a run's new class, from a place in the table on.
func (c *classes) search(at uint64, word int64, r *windows.Run) *classSlot {
	for ; ; at++ {
		s := &c.slots[at%(1<<slotBits)]
		if s.epoch != c.epoch {
			*s = classSlot{word: word, parent: int16(r.Group), class: int16(len(c.firsts)), epoch: c.epoch}
			c.firsts = append(c.firsts, r.From)
		}
		if s.word == word && s.parent == int16(r.Group) {
			return s
		}
	}
}

// cutRuns cuts runs so that each has only one word. It uses the memory of cut.
func cutRuns[T int32 | int64](cut, runs []windows.Run, words []T) []windows.Run {
	cut = cut[:0]
	for _, r := range runs {
		for end, blind := r.To, int32(shortRun); r.From < end; r.From = r.To {
			r.To = int32(windows.RunEnd(words[:end], int(r.From)+1, words[r.From]))
			if r.To >= min(r.From+shortRun, end) {
				cut, blind = append(cut, r), max(blind/2, shortRun)
				continue
			}
			r.To, blind = min(r.From+blind, end), min(2*blind, 256) // the more short runs, the less it pays to look
			cut = cutRows(cut, r)
		}
	}
	return cut
}

// cutRows appends a run for each row of some runs.
func cutRows(cut []windows.Run, runs ...windows.Run) []windows.Run {
	for _, r := range runs {
		before, count := len(cut), int(r.To-r.From)
		cut = slices.Grow(cut, count)[:before+count]

		rows := cut[before:]
		for i := range rows {
			row := r.From + int32(i)
			rows[i] = windows.Run{Group: r.Group, From: row, To: row + 1}
		}
	}
	return cut
}
