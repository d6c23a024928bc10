package vectors

import (
	"encoding/binary"
	"math/bits"

	"github.com/gemello/gemello/windows"
)

// lastingClasses numbers classes so that a number keeps its meaning from page to page.
//
// A page has only a few rows for each value of a reading, so looking up the group of each class in each page would
// take most of a query's time. Numbers and times mean the same in all pages, unlike the codes of texts. So a page is
// first divided by its other keys, and each of those few classes finds its lasting root by the values of those keys.
// The keys with numbers then divide the roots further.
type lastingClasses struct {
	roots map[string]int32
	slots []lastingSlot // a hash table, which has many free slots
	shift uint8         // turns a hash into an index of slots
	count int32

	name    []byte
	renamed []int32
}

// lastingSlot has the class of the rows that had the class parent, and have a word in the next vector.
type lastingSlot struct {
	word   int64
	parent int32
	class  int32 // 0 in a free slot
}

const (
	leastLastingSlots, sparseSlots = 1 << 8, 1 << 15
	// maxLasting is the number of classes, and maxRootBytes the size of a root's name, beyond which the next page
	// starts over. They bound the memory at a few MiB.
	maxLasting, maxRootBytes = 1 << 15, 128
)

// hasWords reports whether equal words of a vector are equal values in all pages.
func (v *vector) hasWords() bool { return v.isNumber() || v.kind == windows.Datetime }

// classifyGroups divides the passing rows by slice and keys, and makes the runs pending.
func (l *Leaf) classifyGroups() {
	l.beginClasses()
	if !l.canLast() {
		l.classes.splitAll(l.keys, l.keyValues, &l.passing)
		l.lasting.count = 0

		l.pending = l.classes.runs
		l.groups = resized(l.groups, len(l.classes.firsts))
		l.ForgetGroups()
		l.isOneClass = len(l.groups) == 1
		return
	}

	if l.lasting.count == 0 || l.lasting.count > maxLasting {
		l.lasting.reset()
		l.groups = l.groups[:0]
		l.ForgetGroups()
	}

	l.findRoots()
	for i, v := range l.keyValues {
		if l.goesByWords(i) {
			l.lasting.split(&l.classes, v.words())
		}
	}

	l.pending = l.classes.runs
	for len(l.groups) < int(l.lasting.count) {
		l.groups = append(l.groups, noGroup)
	}
	l.isOneClass = false
}

// beginClasses is classify without the division by keys.
func (l *Leaf) beginClasses() {
	for i, k := range l.keys {
		l.keyValues[i] = k.eval(&l.passing)
	}
	l.passing.AndNot(&l.single)
	l.classes.reset(&l.passing)
	if l.slicer.window != nil {
		l.slicer.split(&l.classes, l.time, &l.passing)
	}
}

// canLast reports whether lasting classes suit the current page.
func (l *Leaf) canLast() bool {
	for i := range l.args {
		if l.args[i].best != nil { // it has memory only for the classes of one page
			return false
		}
	}

	for i := range l.keys {
		if l.goesByWords(i) {
			return true
		}
	}
	return false
}

// goesByWords reports whether a key has numbers or times that can change from row to row.
func (l *Leaf) goesByWords(key int) bool {
	return l.keyValues[key].hasWords() && !l.keys[key].ofSender && !l.keys[key].isConstant()
}

// findRoots divides the classes by all that the words of the keys do not tell, and gives them their lasting numbers.
func (l *Leaf) findRoots() {
	c, lasting := &l.classes, &l.lasting
	for _, ofSender := range [...]bool{true, false} { // as in splitAll
		for i, v := range l.keyValues {
			switch {
			case l.keys[i].ofSender != ofSender || l.keys[i].isConstant():
			case l.goesByWords(i):
				c.splitFlags(v, &l.passing)
			default:
				c.split(v, &l.passing)
			}
		}
	}

	lasting.renamed = lasting.renamed[:0]
	for _, row := range c.firsts {
		lasting.name = l.appendRootName(lasting.name[:0], row)
		lasting.renamed = append(lasting.renamed, lasting.root())
	}

	for i := range c.runs {
		c.runs[i].Group = lasting.renamed[c.runs[i].Group]
	}
}

// appendRootName appends all that decides the group of a row, except for the words of the keys.
func (l *Leaf) appendRootName(name []byte, row int32) []byte {
	name = binary.LittleEndian.AppendUint64(name, uint64(l.slicer.start(row)))

	var floats windows.KeyFloats
	for i, key := range l.keyValues {
		v := key.at(int(row))
		name = append(name, byte(key.kind), byte(v.Kind()))
		if !l.goesByWords(i) {
			floats.Note(&v)
			name = windows.AppendTuple(name, v)
		}
	}
	return binary.LittleEndian.AppendUint32(name, floats.Bits())
}

func (t *lastingClasses) reset() {
	if t.roots == nil {
		t.roots = map[string]int32{}
		t.resize(leastLastingSlots)
	}

	clear(t.roots)
	clear(t.slots)
	t.count = 1
}

// root returns the class of the current name.
func (t *lastingClasses) root() int32 {
	if class, known := t.roots[string(t.name)]; known {
		return class
	}

	class := t.count
	t.count++
	if len(t.name) <= maxRootBytes {
		t.roots[string(t.name)] = class
	}
	return class
}

// split divides lasting classes by the words of a vector.
func (t *lastingClasses) split(c *classes, words []int64) {
	cut(c, words)

	runs, slots, shift := c.runs, t.slots, t.shift&63
	for i := range runs {
		r := &runs[i]
		word := words[r.From]

		s := &slots[hashClass(word, r.Group)>>shift]
		if s.word != word || s.parent != r.Group {
			s = t.search(word, r.Group)
			slots, shift = t.slots, t.shift&63
		}
		r.Group = s.class
	}
}

func hashClass(word int64, parent int32) uint64 {
	return windows.HashWord(uint64(word) + uint64(parent)<<20)
}

// search finds or makes a slot.
func (t *lastingClasses) search(word int64, parent int32) *lastingSlot {
	s := t.place(word, parent)
	if s.class != 0 {
		return s
	}

	if t.isCrowded() {
		t.resize(2 * len(t.slots))
		s = t.place(word, parent)
	}
	*s = lastingSlot{word: word, parent: parent, class: t.count}
	t.count++
	return s
}

// isCrowded reports whether the table must grow. Each collision is a mispredicted branch, so the table stays sparse
// as long as it fits into the processor's cache.
func (t *lastingClasses) isCrowded() bool {
	if len(t.slots) < sparseSlots {
		return 16*int(t.count) > len(t.slots)
	}
	return 2*int(t.count) > len(t.slots)
}

// place returns the slot of a word and a parent, or the free slot for them.
func (t *lastingClasses) place(word int64, parent int32) *lastingSlot {
	for at := int(hashClass(word, parent) >> t.shift); ; at++ {
		s := &t.slots[at&(len(t.slots)-1)]
		if s.class == 0 || (s.word == word && s.parent == parent) {
			return s
		}
	}
}

// resize makes room for a number of slots, which must be a power of two.
func (t *lastingClasses) resize(slots int) {
	old := t.slots
	t.slots = make([]lastingSlot, slots)
	t.shift = uint8(bits.LeadingZeros64(uint64(slots - 1)))

	for _, s := range old {
		if s.class != 0 {
			*t.place(s.word, s.parent) = s
		}
	}
}
