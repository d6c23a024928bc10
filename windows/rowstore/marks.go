package rowstore

import (
	"encoding/binary"

	"github.com/gemello/gemello/windows"
)

const (
	markPageBytes = 512
	marksPerPage  = 8 * markPageBytes
)

// marks has one bit for each row. The bits are kept apart from the rows, so that marking a row
// does not change a block that is already on disk. They always stay in memory.
type marks struct {
	sp        *space
	first     uint64      // the number of pages[0]
	pages     []*markPage // nil for a page without marks
	inStore   bool
	storeFrom uint64 // the store has no page below this number
}

type markPage struct {
	bits  [markPageBytes]byte
	dirty bool
}

func (m *marks) has(row uint64) bool {
	i := row/marksPerPage - m.first
	return i < uint64(len(m.pages)) && m.pages[i] != nil && m.pages[i].bits[row%marksPerPage/8]&(1<<(row%8)) != 0
}

func (m *marks) set(row uint64) {
	if !m.has(row) {
		p := m.page(row / marksPerPage)
		p.bits[row%marksPerPage/8] |= 1 << (row % 8)
		p.dirty = true
	}
}

func (m *marks) page(number uint64) *markPage {
	i := int(number - m.first)
	for len(m.pages) <= i {
		m.pages = append(m.pages, nil)
	}
	if m.pages[i] == nil {
		m.pages[i] = new(markPage)
		m.sp.held += markPageBytes
	}
	return m.pages[i]
}

// expire drops the pages that end before the row numbered head.
func (m *marks) expire(head uint64) {
	if first := head / marksPerPage; first > m.first {
		m.drop(int(min(first-m.first, uint64(len(m.pages)))))
		m.first = first
	}
}

func (m *marks) drop(pages int) {
	for i, p := range m.pages[:pages] {
		if p != nil {
			m.sp.held -= markPageBytes
			m.pages[i] = nil
		}
	}
	m.pages = m.pages[pages:]
}

// save writes the pages that have changed, and deletes those without rows from head to end-1.
func (m *marks) save(b windows.Batch, head, end uint64) {
	keep := m.first
	if head == end {
		m.drop(len(m.pages))
		keep++
	}
	if m.inStore && m.storeFrom < keep {
		b.DeleteRange(m.sp.key(kindMarks, m.storeFrom), m.sp.key(kindMarks, keep))
	}
	m.inStore, m.storeFrom = len(m.pages) > 0, m.first
	for i, p := range m.pages {
		if p != nil && p.dirty {
			b.Set(m.sp.tempKey(kindMarks, m.first+uint64(i)), p.bits[:])
			p.dirty = false
		}
	}
}

func (m *marks) load(head, end uint64) {
	m.first, m.storeFrom = head/marksPerPage, head/marksPerPage
	lo := m.sp.key(kindMarks)
	m.sp.fail(loading, m.sp.store.Scan(lo, m.sp.key(kindMarks+1), func(key, value []byte) error {
		if len(key) != len(lo)+8 || len(value) != markPageBytes {
			return damaged("the marks of rows are malformed")
		}
		number := binary.BigEndian.Uint64(key[len(lo):])
		if number < m.first || number > end/marksPerPage {
			return damaged("marks belong to no row")
		}
		copy(m.page(number).bits[:], value)
		m.inStore = true
		return nil
	}))
}
