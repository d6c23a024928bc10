package latest

import (
	"bytes"
	"slices"
)

// Correction replaces the values of messages that were read again.
type Correction struct {
	Generation string `json:"generation"` // of the sender
	Oldest     int64  `json:"oldest"`     // the earliest arrival of those messages, in Unix milliseconds
	Wrong      Values `json:"wrong"`
	Right      Values `json:"right"`
}

// Correct removes each field that still has its time and value of c.Wrong, and then sets each field of c.Right
// that is missing or older. So a newer message always wins. The result is valid until the next call.
func (m *Merger) Correct(old Values, p Period, c *Correction) Values {
	m.start(old.In(p), p)
	m.pass, m.byTime = passFit, true
	for at, path := range c.Wrong.all() {
		_, end := c.Wrong.bounds(at)
		m.path = append(m.path[:0], path...)
		if found := m.find(); found >= 0 && bytes.HasPrefix(m.out[found:], c.Wrong[at:end]) {
			m.remove(found)
		}
	}
	for at, path := range c.Right.all() {
		value, end := c.Right.bounds(at)
		m.path, m.time, m.noRoom = append(m.path[:0], path...), getTime(c.Right[at+timeAt:]), false
		if found := m.find(); found < 0 || getTime(m.out[found+timeAt:]) < m.time {
			m.set(c.Right[value:end])
		}
	}
	return m.out
}

// Contradicted returns the fields of v for which right has another value that is at least as new, or nil.
func (m *Merger) Contradicted(v, right Values) (wrong Values) {
	m.start(right, 0)
	m.pass = passFit
	for at, path := range v.all() {
		value, end := v.bounds(at)
		m.path = append(m.path[:0], path...)
		found := m.find()
		if found < 0 || getTime(right[found+timeAt:]) < getTime(v[at+timeAt:]) {
			continue
		}
		if from, to := right.bounds(found); !bytes.Equal(right[from:to], v[value:end]) {
			wrong = append(wrong, v[at:end]...)
		}
	}
	if wrong == nil {
		return nil
	}
	return slices.Concat(v[:headerSize], wrong)
}
