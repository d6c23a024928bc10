package cases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql/recordfile"
)

// Bounds of how hard a comparison looks for rows that are nearly equal.
const (
	maxNearestRows = 50  // missing rows that are looked at
	maxNearestTo   = 500 // unexpected rows that each is held against
)

// Difference is what an output has other than expected.
type Difference struct {
	Output     string
	Pairs      []Pair   // missing rows with the unexpected one that is nearest
	Missing    [][]byte // other rows that are expected and not there
	Unexpected [][]byte // other rows that are there and not expected
	// Misplaced is the first place, from 1, where rows that are all there are in another
	// order; 0: none.
	Misplaced int
	Pair      Pair // of what is expected and found in that place
}

// Pair is an expected row and one that is there instead.
type Pair struct {
	Want, Got []byte
	Columns   []Column // that differ
}

// Column is one that differs between two rows; a value is nil where the row lacks it.
type Column struct {
	Name      string
	Want, Got []byte
}

// row is one with the text by which it is compared.
type row struct {
	text, canon []byte
	number      int // from 1
}

// comparison holds the rows of an output against those expected.
type comparison struct {
	ignore [][]byte // columns as rows write their names
	canon  canon
	out    []byte // texts by which the rows of a list are compared, one behind the other
}

// compare returns how the rows of an output differ from those expected; nil: they are equal.
func compare(want, got [][]byte, e *Expectation) (*Difference, error) {
	expected, there := rowsOf(want), rowsOf(got)
	var c comparison
	for _, name := range e.Ignore {
		c.ignore = append(c.ignore, recordfile.Quote(name))
	}
	// Most rows have the same bytes, often in the same place, and need no closer look.
	byText := func(r *row) []byte { return r.text }
	missing, unexpected := apart(expected, there, byText)
	missing, unexpected = unmatched(missing, unexpected, byText)
	if err := compact(missing); err != nil {
		return nil, err
	}
	c.fill(missing)
	c.fill(unexpected)
	byValue := func(r *row) []byte { return r.canon }
	missing, unexpected = apart(missing, unexpected, byValue)
	missing, unexpected = unmatched(missing, unexpected, byValue)
	d := &Difference{Output: e.Output}
	if len(missing)+len(unexpected) > 0 {
		d.pair(missing, unexpected)
		return d, nil
	}
	if e.Ordered {
		if err := compact(expected); err != nil {
			return nil, err
		}
		c.fill(expected)
		c.fill(there)
		for i := range expected {
			if !bytes.Equal(expected[i].canon, there[i].canon) {
				d.Misplaced, d.Pair = i+1, pairOf(&expected[i], &there[i])
				return d, nil
			}
		}
	}
	return nil, nil
}

func rowsOf(texts [][]byte) []row {
	rows := make([]row, len(texts))
	for i, text := range texts {
		rows[i] = row{text: text, number: i + 1}
	}
	return rows
}

// compact takes the blanks out of rows. Each must be an object.
func compact(rows []row) error {
	size := 0
	for i := range rows {
		size += len(rows[i].text)
	}
	var b bytes.Buffer
	b.Grow(size)
	for i := range rows {
		r, from := &rows[i], b.Len()
		if err := json.Compact(&b, r.text); err != nil {
			return fmt.Errorf("row %d: %.80q is not valid JSON: %w", r.number, r.text, err)
		}
		if b.Bytes()[from] != '{' {
			return fmt.Errorf("row %d: %.80q is not a JSON object", r.number, r.text)
		}
		r.text = b.Bytes()[from:b.Len():b.Len()]
	}
	return nil
}

// fill gives rows the texts by which they are compared.
func (c *comparison) fill(rows []row) {
	size := 0
	for i := range rows {
		size += len(rows[i].text)
	}
	c.out = make([]byte, 0, size+size/8)
	for i := range rows {
		from := len(c.out)
		c.out = c.canon.row(c.out, rows[i].text, c.ignore)
		rows[i].canon = c.out[from:len(c.out):len(c.out)]
	}
}

// apart returns the rows of each list without those that have an equal one in the same place.
func apart(a, b []row, by func(*row) []byte) (restA, restB []row) {
	n := min(len(a), len(b))
	for i := range n {
		if !bytes.Equal(by(&a[i]), by(&b[i])) {
			restA, restB = append(restA, a[i]), append(restB, b[i])
		}
	}
	return append(restA, a[n:]...), append(restB, b[n:]...)
}

// unmatched returns the rows of each list that have no equal in the other, in their order.
func unmatched(a, b []row, by func(*row) []byte) (onlyA, onlyB []row) {
	if len(a) == 0 || len(b) == 0 {
		return a, b
	}
	count := make(map[string]int, len(a))
	for i := range a {
		count[partition.Text(by(&a[i]))]++ // the texts stay as they are
	}
	for i := range b {
		if key := partition.Text(by(&b[i])); count[key] > 0 {
			count[key]--
		} else {
			onlyB = append(onlyB, b[i])
		}
	}
	for i := len(a) - 1; i >= 0; i-- { // of equal rows the last ones are missing
		if key := partition.Text(by(&a[i])); count[key] > 0 {
			count[key]--
			onlyA = append(onlyA, a[i])
		}
	}
	slices.Reverse(onlyA)
	return onlyA, onlyB
}

// pair puts each missing row beside the unexpected one with the fewest other columns, as
// long as one column is equal.
func (d *Difference) pair(missing, unexpected []row) {
	for i := range missing {
		w, best, least := &missing[i], -1, 0
		if i < maxNearestRows {
			want := columnsOf(w.canon)
			for j := range unexpected[:min(len(unexpected), maxNearestTo)] {
				got := columnsOf(unexpected[j].canon)
				n := len(differing(want, got))
				if alike := n < len(want)+len(got)-shared(want, got); alike && (best < 0 || n < least) {
					best, least = j, n
				}
			}
		}
		if best < 0 {
			d.Missing = append(d.Missing, w.text)
			continue
		}
		d.Pairs = append(d.Pairs, pairOf(w, &unexpected[best]))
		unexpected = slices.Delete(slices.Clone(unexpected), best, best+1)
	}
	for i := range unexpected {
		d.Unexpected = append(d.Unexpected, unexpected[i].text)
	}
}

func pairOf(want, got *row) Pair {
	return Pair{Want: want.text, Got: got.text, Columns: differing(columnsOf(want.canon), columnsOf(got.canon))}
}

// shared counts the columns that both rows have.
func shared(want, got []column) int {
	n := 0
	for i := range want {
		if find(got, want[i].name) != nil {
			n++
		}
	}
	return n
}

// find returns the value of a column, nil if the row lacks it.
func find(list []column, name []byte) []byte {
	for i := range list {
		if bytes.Equal(list[i].name, name) {
			return list[i].value
		}
	}
	return nil
}

// differing lists the columns of two rows that are not equal.
func differing(want, got []column) (columns []Column) {
	name := func(m *column) string {
		var s string
		if json.Unmarshal(m.name, &s) != nil {
			return string(m.name)
		}
		return s
	}
	for i := range want {
		if v := find(got, want[i].name); !bytes.Equal(v, want[i].value) {
			columns = append(columns, Column{name(&want[i]), want[i].value, v})
		}
	}
	for i := range got {
		if find(want, got[i].name) == nil {
			columns = append(columns, Column{name(&got[i]), nil, got[i].value})
		}
	}
	return columns
}

// Rows counts the rows that are missing and those that are there instead.
func (d *Difference) Rows() (missing, unexpected int) {
	return len(d.Pairs) + len(d.Missing), len(d.Pairs) + len(d.Unexpected)
}
