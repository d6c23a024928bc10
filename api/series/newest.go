package series

import (
	"cmp"
	"container/heap"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql/jsontext"
)

// Row is one row for a table.
type Row struct {
	Time      int64           `json:"time"` // in milliseconds since 1970
	Partition int32           `json:"partition"`
	Offset    int64           `json:"offset"`
	Values    json.RawMessage `json:"values"`
	// Period has the start and the end of the row's window in milliseconds since 1970. It is zero for other records.
	Period [2]int64 `json:"period,omitzero"`
	// Shortened is set if long values were cut, or if members were left out.
	Shortened bool `json:"shortened,omitempty"`
}

func compareRows(a, b Row) int {
	return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
}

// newestRows keeps the newest rows in a heap whose root is the oldest of them.
type newestRows []Row

func (n newestRows) Len() int           { return len(n) }
func (n newestRows) Less(i, j int) bool { return compareRows(n[i], n[j]) < 0 }
func (n newestRows) Swap(i, j int)      { n[i], n[j] = n[j], n[i] }
func (n *newestRows) Push(row any)      { *n = append(*n, row.(Row)) }

func (n *newestRows) Pop() any {
	row := (*n)[len(*n)-1]
	*n = (*n)[:len(*n)-1]
	return row
}

// add keeps a row if it is among the newest limit rows.
func (n *newestRows) add(row Row, members []rows.Member, limit int) {
	switch {
	case len(*n) < limit:
		row.Values, row.Shortened = appendValues(nil, members)
		heap.Push(n, row)
	case limit > 0 && compareRows(row, (*n)[0]) > 0:
		row.Values, row.Shortened = appendValues((*n)[0].Values[:0], members)
		(*n)[0] = row
		heap.Fix(n, 0)
	}
}

// sorted returns the rows, newest first.
func (n newestRows) sorted() []Row {
	list := append([]Row{}, n...)
	slices.SortFunc(list, func(a, b Row) int { return compareRows(b, a) })
	return list
}

// appendValues writes the members as a JSON object of limited size into an empty buffer, and
// reports whether it had to shorten the row.
func appendValues(object []byte, members []rows.Member) (_ []byte, shortened bool) {
	for _, m := range members {
		switch {
		case len(m.JSON) > maxCellBytes && len(m.Text) > maxCellBytes:
			m.JSON, shortened = jsontext.AppendString(nil, []byte(cut(m.Text, maxCellBytes))), true
		case m.Kind == rows.Number && len(m.JSON) > 15 && !m.Fits(rows.Double):
			m.JSON = jsontext.AppendString(nil, m.Text) // a browser would round the number
		}
		if len(object)+len(m.Name)+len(m.JSON) > maxRowBytes {
			shortened = true
			continue
		}
		object = rows.AppendMember(object, &m)
	}
	if len(object) == 0 {
		object = append(object, '{')
	}
	return append(object, '}'), shortened
}

// cut returns the first bytes of a longer text, followed by an ellipsis.
func cut(text []byte, size int) string {
	return strings.ToValidUTF8(string(text[:size]), "") + "…"
}
