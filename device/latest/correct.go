package latest

import "bytes"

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
