package historysim

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
)

// newScene returns a ledger with one sender, and the rows of its five messages. Message 2 is not JSON,
// and the acknowledgement of message 3 was lost.
func newScene() (*ledger, *sender, []row) {
	s := &sender{device: "d", byBody: map[string]*message{}}
	l := &ledger{senders: []*sender{s}}
	var rows []row
	for seq, fields := range []map[string]string{
		{"seq": "0", "gps.lat": "1", "state": "true"}, {"seq": "1", "gps": `"none"`}, nil, {"seq": "3"}, {"seq": "4", "gps.lon": "2"},
	} {
		m := &message{seq: seq, fields: fields, body: "text"}
		if fields != nil {
			m.body = encodeFields(fields)
		}
		s.messages, s.byBody[m.body] = append(s.messages, m), m
		if seq != 3 {
			l.acknowledge(m)
		}
		rows = append(rows, row{device: "d", body: m.body, arrival: 100})
	}
	return l, s, rows
}

func wantFinding(t *testing.T, l *ledger, want string) {
	t.Helper()
	got := strings.Join(l.verdict.Findings, "\n")
	if l.verdict.Passed() != (want == "") || !strings.Contains(got, want) {
		t.Errorf("the findings are %q, want %q", got, want)
	}
}

func TestTheHistoryMustEqualTheAcknowledgedMessages(t *testing.T) {
	for name, c := range map[string]struct {
		order  []int
		change func(rows []row)
		want   string
	}{
		"complete":                       {order: []int{0, 1, 2, 3, 4}},
		"without the unacknowledged one": {order: []int{0, 1, 2, 4}},
		"the unacknowledged one is late": {order: []int{0, 1, 2, 4, 3}},
		"lost":                           {order: []int{0, 1, 3, 4}, want: "message 2 of d is missing"},
		"doubled":                        {order: []int{0, 1, 2, 3, 3, 4}, want: "message 3 of d is there twice"},
		"swapped":                        {order: []int{1, 0, 2, 4}, want: "message 0 of d comes after a newer message"},
		"times descend":                  {[]int{0, 1, 2, 4}, func(r []row) { r[3].arrival-- }, "message 4 of d comes after"},
		"changed body":                   {[]int{0, 1, 2, 4}, func(r []row) { r[0].body += " " }, "never sent the body"},
		"another module":                 {[]int{0, 1, 2, 4}, func(r []row) { r[0].module = "m" }, "never sent the body"},
		"changed properties":             {[]int{0, 1, 2, 4}, func(r []row) { r[0].properties = map[string]string{"a": ""} }, "has the properties"},
	} {
		t.Run(name, func(t *testing.T) {
			l, _, all := newScene()
			var rows []row
			for _, i := range c.order {
				rows = append(rows, all[i])
			}
			if c.change != nil {
				c.change(rows)
			}
			l.checkHistory("", "d", l.now(), rows)
			wantFinding(t, l, c.want)
		})
	}
}

func TestAMessageThatWasReadMustStay(t *testing.T) {
	l, _, rows := newScene()
	earlier, without := l.now(), slices.Delete(slices.Clone(rows), 3, 4)
	l.checkHistory("", "d", l.now(), rows)
	l.checkHistory("", "d", earlier, without)
	wantFinding(t, l, "")
	l.checkHistory("", "d", l.now(), without)
	wantFinding(t, l, "message 3 of d is missing")
	rows[4].arrival++
	l.checkHistory("", "d", l.now(), rows)
	wantFinding(t, l, "the time of message 4 of d has changed")
}

func TestLatestValuesMustEqualAPrefixOfTheHistory(t *testing.T) {
	for name, c := range map[string]struct {
		values  map[string]string
		current bool
		want    string
	}{
		"current":       {map[string]string{"seq": "4", "state": "true", "gps.lon": "2"}, true, ""},
		"behind":        {map[string]string{"seq": "1", "state": "true", "gps": `"none"`}, false, ""},
		"empty":         {nil, false, ""},
		"lost field":    {map[string]string{"seq": "4", "gps.lon": "2"}, true, "the field state of d is missing"},
		"wrong value":   {map[string]string{"seq": "4", "state": "false", "gps.lon": "2"}, true, "is false at 100 instead of true at 100"},
		"not replaced":  {map[string]string{"seq": "4", "state": "true", "gps.lon": "2", "gps.lat": "1"}, true, "should not have the field gps.lat"},
		"from non-JSON": {map[string]string{"seq": "2"}, false, "should not have the field seq"},
	} {
		t.Run(name, func(t *testing.T) {
			l, s, rows := newScene()
			got := map[string]field{}
			for path, value := range c.values {
				got[path] = field{value, 100}
			}
			if current := l.checkLatest("", s, got, l.checkHistory("", "d", l.now(), rows)[s]); current != c.current {
				t.Errorf("current is %t", current)
			}
			wantFinding(t, l, c.want)
		})
	}
}

func TestCountsMustAgreeWithTheLedger(t *testing.T) {
	for _, c := range []struct {
		messages, numbers int
		settled           bool
		want              string
	}{
		{3, 3, true, ""},
		{4, 4, false, ""},
		{4, 4, true, "has 4 JSON messages instead of 3"},
		{4, 3, false, "has 4 JSON messages instead of 3"},
		{3, 2, false, "has 2 different JSON messages, but 3 are stored"},
	} {
		l, _, _ := newScene()
		l.checkCounts("", l.now(), []count{{DeviceID: "d", Messages: c.messages, Numbers: c.numbers}}, c.settled)
		wantFinding(t, l, c.want)
	}
}

func TestFilesOfFinishedDaysMustBeDisjointAndFixed(t *testing.T) {
	l, _, rows := newScene()
	files := newDayFiles(t.TempDir())
	path := func(name string) string { return filepath.Join(files.dir, "date=2026-01-02", name+".parquet") }
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(name string, r row) {
		t.Helper()
		must(os.MkdirAll(filepath.Dir(path(name)), 0o700))
		must(parquet.WriteFile(path(name), []fileRow{{Device: r.device, Time: r.arrival, Body: []byte(r.body)}}))
		must(files.check(l))
	}
	write("a", rows[0])
	write("b", rows[1])
	wantFinding(t, l, "")
	l.checkComplete("", files.messages)
	wantFinding(t, l, "message 2 of d is missing")
	write("c", rows[1])
	wantFinding(t, l, "c.parquet: message 1 of d is there twice")
	write("a", rows[2])
	wantFinding(t, l, "a.parquet: the file of a finished day has changed")
	must(os.Remove(path("b")))
	must(files.check(l))
	wantFinding(t, l, "b.parquet: the file of a finished day was removed")
}

func TestALongRunMustHitWritesAndMerges(t *testing.T) {
	if v := (Verdict{Rounds: longRun, Kills: 9, InWrite: 9}); v.Passed() || !strings.Contains(v.String(), "must hit") {
		t.Errorf("a run without a kill during a merge says %s", &v)
	}
	for seed := range uint64(100) {
		held := map[string]bool{}
		for _, i := range plan(longRun, 1, rand.New(rand.NewPCG(seed, 0))) {
			if (i.kind == kill || i.kind == killAndLoseStores) && i.runOn == 0 {
				held[i.at.work] = true
			}
		}
		if len(held) != 3 {
			t.Errorf("the kills of seed %d are certain to hit only %v", seed, held)
		}
	}
}
