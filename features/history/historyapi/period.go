package historyapi

import (
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
)

// Period describes the column of a result whose times stand for periods, so that a client can name them.
type Period struct {
	Column string `json:"column"`
	// IsEnd says that the column has the ends of the periods, and not their starts.
	IsEnd bool `json:"isEnd,omitempty"`
	// A period has either Months or Millis.
	Months int64 `json:"months,omitempty"`
	Millis int64 `json:"millis,omitempty"`
}

// periodOf returns the first column with the edges of tumbling windows or of buckets, or nil.
func periodOf(q *past.Query, columns []string) *Period {
	if len(q.Outputs) != 1 {
		return nil
	}
	out, lineages := q.Outputs[0], q.Lineages()
	w := out.FixedWindow()
	isTumbling := w != nil && !out.Total && w.IsTumbling()

	for _, column := range columns {
		content, place := out.ContentOf(column), slices.Index(q.Columns, column)
		isEdge := content == sql.WindowStartContent || content == sql.WindowEndContent

		switch {
		case isTumbling && isEdge:
			return newPeriod(column, content == sql.WindowEndContent, int64(w.Months), w.Size.Millis())
		case place >= 0 && place < len(lineages) && lineages[place].Bucket != nil:
			width := lineages[place].Bucket.Width
			return newPeriod(column, false, width.Months, width.Length().Millis())
		}
	}
	return nil
}

func newPeriod(column string, isEnd bool, months, millis int64) *Period {
	if months > 0 {
		return &Period{Column: column, IsEnd: isEnd, Months: months}
	}
	return &Period{Column: column, IsEnd: isEnd, Millis: millis}
}
