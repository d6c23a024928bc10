package references

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

func TestAResultTopicGivesEachKeysNewestWindow(t *testing.T) {
	type record struct {
		hour                             windows.Tick
		version                          uint64
		withdrawn, incomplete, unlabeled bool
	}

	for name, c := range map[string]struct {
		records []record
		want    string // the place of the record that is the key's row
	}{
		"an old window is repaired":     {records: []record{{hour: 1}, {hour: 2}, {hour: 1, version: 5}}, want: "1"},
		"the newest window is repaired": {records: []record{{hour: 2}, {hour: 2, version: 5}, {hour: 2, version: 3}}, want: "1"},
		"an incomplete version":         {records: []record{{hour: 2}, {hour: 2, version: 5, incomplete: true}}, want: "0"},
		"an old window is withdrawn":    {records: []record{{hour: 1}, {hour: 2}, {hour: 1, version: 5, withdrawn: true}}, want: "1"},
		"the only row is withdrawn":     {records: []record{{hour: 1}, {hour: 1, version: 5, withdrawn: true}}},
		"a withdrawn row returns":       {records: []record{{hour: 1}, {hour: 2}, {hour: 2, version: 5, withdrawn: true}, {hour: 2, version: 6}}, want: "3"},
		"a record without a label":      {records: []record{{hour: 2}, {unlabeled: true}}, want: "1"},
		"the newest two are withdrawn": {
			records: []record{{hour: 1}, {hour: 2}, {hour: 3}, {hour: 2, version: 5, withdrawn: true}, {hour: 3, version: 5, withdrawn: true}},
			want:    "0",
		},
	} {
		s := &snapshot{}
		for readings := 0; readings == 0 || s.lostRow; readings++ {
			if readings == 2 {
				t.Fatalf("%s: the topic is read a third time", name)
			}

			s.rewind()
			for i, one := range c.records {
				r := &eventlog.Record{Key: []byte("pump"), Value: fmt.Appendf(nil, `{"n":%d}`, i)}
				end := one.hour * windows.Hour
				label := rowid.Label{Start: end - windows.Hour, End: end, Version: one.version, Withdrawn: one.withdrawn, Incomplete: one.incomplete}
				if !one.unlabeled {
					r.Headers = []eventlog.Header{{Key: rowid.Header, Value: label.Append(nil, r.Key)}}
				}
				if err := s.apply(0, r, r.Value, nil); err != nil {
					t.Fatal(err)
				}
			}
		}

		if got := strings.Trim(string(s.rows["pump"]), "{}\"n:\n"); got != c.want {
			t.Errorf("%s: the row is that of record %q, want %q", name, got, c.want)
		}
	}
}
