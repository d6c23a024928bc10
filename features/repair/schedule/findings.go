package schedule

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// findingLife is how long a status shows a finding, or a request that has failed.
const findingLife = 7 * 24 * time.Hour

// Findings has one count for each kind of input that repairs did not use as it was sent. The live pipeline
// cannot report that input, because it never evaluates late or imported readings.
//
// Pieces overlap, so a sum would count records twice. Each count is the greatest of any piece.
//
// A finding has no example, because it would quote a reading, and outlast the erasure of the reading's device.
type Findings []remark.Count

// UnmarshalJSON implements [json.Unmarshaler]. It drops the examples that an earlier release has stored.
func (f *Findings) UnmarshalJSON(value []byte) error {
	err := json.Unmarshal(value, (*[]remark.Count)(f))
	for i := range *f {
		(*f)[i].Example = ""
	}
	return err
}

// WithoutExamples returns a record of the repairs topic without the examples that an earlier release has stored.
func WithoutExamples(key string, value []byte) ([]byte, error) {
	if !strings.HasPrefix(key, KeyPrefix) {
		return value, nil
	}

	l, err := Decode(value)
	if err != nil {
		return nil, fmt.Errorf("cannot decode the record %s: %w", key, err)
	}
	return l.Encode()
}

// NoteRemarks adds the remarks of a piece to the piece's report.
func (l *Ledger) NoteRemarks(p Piece, remarks remark.Tally, now time.Time) {
	found := &l.Findings
	if p.hasOwnResult() {
		found = &p.Request.Findings
	}

	list := found.current(now)
	for _, c := range remarks.Settled().Counts {
		c.Last = windows.TickOf(now)
		c.Example = ""
		i := slices.IndexFunc(list, func(old remark.Count) bool { return old.Kind == c.Kind })
		if i < 0 {
			list = append(list, c)
			continue
		}

		c.N = max(c.N, list[i].N)
		c.Span = max(c.Span, list[i].Span)
		c.Oldest = min(c.Oldest, list[i].Oldest)
		list[i] = c
	}
	*found = list
}

// current returns a copy of the counts that have not expired.
func (f Findings) current(now time.Time) Findings {
	return slices.DeleteFunc(slices.Clone(f), func(c remark.Count) bool { return now.Sub(c.Last.Time()) > findingLife })
}

func (f Findings) tally(now time.Time) remark.Tally { return remark.Tally{Counts: f.current(now)} }
