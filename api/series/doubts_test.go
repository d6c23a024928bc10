package series

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

func TestASeriesWarnsOnceOfDoubtfulWindows(t *testing.T) {
	// The topic has one marked row, whose window is the second minute.
	source := func(_ func() float64, visit func(*Record) error) error {
		version := newest.Record{Labeled: true, Incomplete: true, Label: rowid.Label{End: 2 * windows.Minute, Incomplete: true}}
		return visit(&Record{Timestamp: time.Unix(120, 0), Value: []byte(`{"start":"1970-01-01T00:01:00Z"}`), Version: version})
	}

	for name, c := range map[string]struct {
		query    Query
		minute   windows.Tick
		accepted bool
		want     string
		periods  int
	}{
		"explained row":         {minute: 2, want: doubts.OutdatedRows, periods: 1},
		"accepted row":          {minute: 2, accepted: true},
		"unexplained row":       {minute: 5, want: doubts.IncompleteRows, periods: 1},
		"missing row":           {query: Query{From: time.Unix(200, 0)}, minute: 5, want: doubts.OutdatedRows, periods: 1},
		"other range":           {query: Query{From: time.Unix(400, 0)}, minute: 5},
		"by the window's start": {query: Query{Time: "start", To: time.Unix(90, 0)}, minute: 2, want: doubts.OutdatedRows, periods: 1},
	} {
		entry := doubts.Entry{Ends: windows.Instant(c.minute * windows.Minute), Doubt: doubts.Doubt{State: doubts.Outdated, Accepted: c.accepted}}
		c.query.Points, c.query.Doubts = 10, doubts.Table{Writers: []doubts.Writer{{Entries: doubts.Set{entry}}}, Now: windows.Day}
		result, err := Reduce(c.query, "t", source)

		var codes []string
		for _, w := range result.Warnings {
			codes = append(codes, w.Code)
		}
		if got := strings.Join(codes, " "); got != c.want || len(result.Doubts) != c.periods || err != nil {
			t.Errorf("%s: got %q, %v, %v; want %q and %d periods", name, got, result.Doubts, err, c.want, c.periods)
		}
	}
}
