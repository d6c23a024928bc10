package export

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/sinktest"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid"
)

func TestExportOfVersions(t *testing.T) {
	env := sinktest.NewEnv(t)
	start := time.Now().Truncate(time.Second).Add(-time.Hour)
	second := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }
	row := func(written, end int, withdrawn bool) eventlog.Record {
		label := rowid.Label{Start: windows.TickOf(second(end - 1)), End: windows.TickOf(second(end)), Version: uint64(written), Withdrawn: withdrawn}
		return eventlog.Record{
			Partition: int32(written % 2), Timestamp: second(written), Key: []byte("k"), Value: fmt.Appendf(nil, `{"n":%d}`, written),
			Headers: []eventlog.Header{{Key: rowid.Header, Value: label.AppendWindow(nil)}},
		}
	}
	env.Commit(t, row(1, 1, false), row(2, 2, false), row(3, 3, false), row(8, 1, false), row(9, 2, true))
	for want, r := range map[string]Request{
		"n 1 2 3 8 9 replacedRows": {},
		"n 1 replacedRows":         {To: second(2)},
		"n 3":                      {From: second(3), To: second(4)},
		"n 3 8":                    {Newest: true},
		"n 8":                      {Newest: true, To: second(2)},
	} {
		var out, warned bytes.Buffer
		r.Topic, r.Format, r.Warn = env.Topic, encode.CSV, func(w warning.Coded) { warned.WriteString(w.Code) }
		_, err := Write(t.Context(), env.Log, r, &out)
		if got := strings.Join(strings.Fields(out.String()+warned.String()), " "); got != "\uFEFF"+want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestTheNewestRowsOfARangeAreThoseThatEndInIt(t *testing.T) {
	env := sinktest.NewEnv(t)
	end := time.Now().Truncate(time.Hour)
	label := rowid.Label{Start: windows.TickOf(end) - windows.Day, End: windows.TickOf(end)}
	env.Commit(t, eventlog.Record{Timestamp: end, Value: []byte(`{"n":1}`), Headers: []eventlog.Header{{Key: rowid.Header, Value: label.AppendWindow(nil)}}})

	for r, want := range map[*Request]int64{
		{Newest: true, To: end}: 1, {Newest: true, From: end}: 0,
		{To: end}: 0, {From: end}: 1,
	} {
		r.Topic, r.Format, r.Warn = env.Topic, encode.CSV, func(w warning.Coded) { t.Errorf("%+v warns: %s", r, w.Message) }
		if got, err := Write(t.Context(), env.Log, *r, new(bytes.Buffer)); got != want || err != nil {
			t.Errorf("%+v: got %d rows, %v; want %d", r, got, err, want)
		}
	}
}

func TestAnExportWarnsOnceOfDoubtfulWindows(t *testing.T) {
	// The topic has one marked row, which was written ten minutes after its window.
	env := sinktest.NewEnv(t)
	end := time.Now().Truncate(time.Minute).Add(-time.Hour)
	minute := func(n time.Duration) time.Time { return end.Add(n * time.Minute) }
	label := rowid.Label{Start: windows.TickOf(minute(-1)), End: windows.TickOf(end), Incomplete: true}
	env.Commit(t, eventlog.Record{Timestamp: minute(10), Value: []byte(`{"n":1}`), Headers: []eventlog.Header{{Key: rowid.Header, Value: label.AppendWindow(nil)}}})

	for name, c := range map[string]struct {
		request  Request
		doubtful time.Time
		accepted bool
		want     string
	}{
		"explained row":     {doubtful: end, want: doubts.OutdatedRows},
		"accepted row":      {doubtful: end, accepted: true},
		"unexplained row":   {doubtful: minute(5), want: doubts.IncompleteRows},
		"missing row":       {request: Request{From: minute(20)}, doubtful: minute(25), want: doubts.OutdatedRows},
		"other range":       {request: Request{From: minute(20)}, doubtful: end},
		"by arrival":        {request: Request{From: minute(5)}, doubtful: end, want: doubts.OutdatedRows},
		"newest":            {request: Request{Newest: true}, doubtful: end, want: doubts.OutdatedRows},
		"newest, by window": {request: Request{Newest: true, From: minute(5)}, doubtful: end},
	} {
		entry := doubts.Entry{Ends: windows.Instant(windows.TickOf(c.doubtful)), Doubt: doubts.Doubt{State: doubts.Outdated, Accepted: c.accepted}}
		r, got := c.request, ""
		r.Doubts = doubts.Table{Writers: []doubts.Writer{{Entries: doubts.Set{entry}}}, Now: windows.TickOf(minute(60))}
		r.Topic, r.Format, r.Warn = env.Topic, encode.CSV, func(w warning.Coded) { got += w.Code }

		if _, err := Write(t.Context(), env.Log, r, new(bytes.Buffer)); got != c.want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}
