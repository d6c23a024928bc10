package agedsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

func second(n int) time.Time { return time.Date(2026, time.January, 1, 0, 0, n, 0, time.UTC) }

func TestLedgerFindsEachKindOfFault(t *testing.T) {
	messages := []message{{device: "a", V: 1, at: second(1)}, {device: "a", V: 2, at: second(10)}, {device: "a", V: 4, at: second(11)}}
	result := func(end, count, sum, version int, headers ...eventlog.Header) *eventlog.Record {
		value := fmt.Appendf(nil, `{"k":"a","at":%q,"n":%d,"s":%d,"version":%d}`, second(end).Format(time.RFC3339), count, sum, version)
		return &eventlog.Record{Value: value, Headers: headers}
	}
	first, last, partial := result(10, 2, 3, 1), result(20, 1, 4, 1), result(10, 1, 2, 1)
	revision := result(10, 2, 3, 1, eventlog.Header{Key: "kind", Value: []byte("update")})
	edit := []time.Time{second(5)}
	type rows = []*eventlog.Record
	type faults struct{ missing, repeated, wrong, incomplete int }
	for name, c := range map[string]struct {
		rows    rows
		revised bool
		edits   []time.Time
		want    faults
	}{
		"exact":                     {rows: rows{first, last}},
		"missing":                   {rows: rows{last}, want: faults{missing: 1}},
		"repeated":                  {rows: rows{first, last, first}, want: faults{repeated: 1}},
		"without the expired input": {rows: rows{partial, last}, want: faults{wrong: 1}},
		"invented":                  {rows: rows{first, last, result(30, 0, 0, 1)}, want: faults{wrong: 1}},
		"unreadable":                {rows: rows{first, last, {Value: []byte("{")}}, want: faults{wrong: 1}},
		"exact but marked":          {rows: rows{first, result(20, 1, 4, 1, eventlog.Header{Key: "gemello-incomplete"})}, want: faults{incomplete: 1}},
		"revised":                   {rows: rows{partial, last, revision}, revised: true},
		"never revised":             {rows: rows{partial, last}, revised: true, want: faults{missing: 1}},
		"revised twice":             {rows: rows{partial, last, revision, revision}, revised: true, want: faults{repeated: 1}},
		"revised without a header":  {rows: rows{partial, last, first}, revised: true, want: faults{missing: 1, repeated: 1}},
		"edited":                    {rows: rows{first, result(20, 1, 8, 2)}, edits: edit},
		"edit ignored":              {rows: rows{first, last}, edits: edit, want: faults{wrong: 1}},
		"edit with the old state":   {rows: rows{first, result(20, 1, 4, 2)}, edits: edit, want: faults{wrong: 1}},
		"edit undone":               {rows: rows{result(10, 2, 6, 2), last}, want: faults{wrong: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			var v Verdict
			l := newLedger(edited("sums", tumbling(second(0), 10*time.Second)), &v)
			l.revised, l.edits = c.revised, c.edits
			for _, record := range c.rows {
				l.add(record)
			}
			missing := l.check(messages, second(20))
			if got := (faults{len(missing), v.Repeated, v.Wrong, v.Incomplete}); got != c.want {
				t.Errorf("found %+v, want %+v: %v", got, c.want, v.Findings)
			}
			if want := c.want.repeated+c.want.wrong+c.want.incomplete == 0; v.Passed() != want {
				t.Errorf("the verdict is %s", &v)
			}
		})
	}
}

// A feature tests nothing about old state unless its later rows depend on messages that have expired.
func TestFeaturesNoticeTheLossOfExpiredInput(t *testing.T) {
	shortLived := map[string]bool{"stateless": true, "over": true, "edited-short": true, "steps": true, "sink": true}
	expired := message{ID: "a/1", device: "a", Site: siteName(0), V: 900, Meter: 900, at: second(1)}
	recent := message{ID: "a/2", device: "a", Site: siteName(0), V: 901, Meter: 1801, Delay: 22, at: second(23)}
	for _, f := range append(features(), longWindows(second(0), 4*retention)...) {
		exact := f.model([]message{expired, recent})
		forgetful := f.model([]message{recent})
		noticed := false
		for id, got := range forgetful {
			want, expected := exact[id]
			noticed = noticed || !expected || got != want
		}
		for id := range exact {
			_, written := forgetful[id]
			noticed = noticed || (!written && id.at >= recent.at.UnixMilli())
		}
		if noticed == shortLived[f.name] {
			t.Errorf("%s: noticed the loss: %v, want %v", f.name, noticed, !noticed)
		}
	}
}
