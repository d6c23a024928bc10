package pipelines

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// projected runs records over a pipeline that gives a row for each event.
func projected(t *testing.T, o Options, payloads ...string) []string {
	t.Helper()
	r := newRig(t, o, 0)
	r.plans([]Definition{{Name: "p", Query: "SELECT v INTO o FROM s", Early: DefaultEarly}}, nil)
	for i, text := range payloads {
		r.apply(partition.Record{Offset: int64(i), Arrival: partitiontest.Base, Key: []byte("d"), Value: []byte(text)})
	}
	r.commit()
	return r.rows
}

func TestEventsOfOneRecord(t *testing.T) {
	dead := func(reason, detail, event, payload string) string {
		return fmt.Sprintf(`dead "d" {"reason":%q,"detail":%q,"source":"s","partition":0,"offset":0,%s"key":"d","arrivalTime":%q,"payload":%q,"payloadSize":%d}`,
			reason, detail, event, partitiontest.Base, payload, len(payload))
	}
	o := func(v string) string { return `o "d" {"v":` + v + `}` }
	const noObject = "cannot read the payload at byte 0: the payload is not a JSON object"
	for payload, want := range map[string][]string{
		`[{"v":1},{"v":2},{"v":3}]`:   {o("1"), o("2"), o("3")},
		"{\"v\":1}\n{\"v\":2}\n":      {o("1"), o("2")},
		`[{"v":1},7,{"v":3}]`:         {o("1"), dead("malformed", noObject, `"event":2,`, "7"), o("3")},
		"{\"v\":1}\nno\n{\"v\":3}":    {o("1"), dead("malformed", noObject, `"event":2,`, "no"), o("3")},
		`[]`:                          nil,
		`[{"v":1},{"v":2}`:            {dead("malformed", "cannot read the payload at byte 16: the JSON is incomplete; expected ',' or the closing bracket", "", `[{"v":1},{"v":2}`)},
		"\ufeff{\"v\":1}\r\n\x00\x00": {o("1")},
		"\ufeff[{\"v\":1}]\x00":       {o("1")},
		`{"v":1} {"v":2}`:             {dead("malformed", "cannot read the payload at byte 8: unexpected text after the JSON object", "", `{"v":1} {"v":2}`)},
	} {
		if got := projected(t, Options{Source: "s", SinglePartition: true}, payload); !slices.Equal(got, want) {
			t.Errorf("%q:\n%s\nwant\n%s", payload, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

// batched puts several readings into many of a stream's records.
func batched(r *rand.Rand, steps []step) []step {
	for i := range steps {
		rec := steps[i].record
		if rec == nil || r.IntN(3) == 0 {
			continue
		}
		texts := []string{string(rec.Value)}
		for range r.IntN(5) {
			event := rec.Arrival + windows.Tick(r.IntN(30_000)-25_000)*windows.Millisecond
			texts = append(texts, randomPayload(r, string(rec.Key), event))
		}
		value := strings.Join(texts, "\n")
		if r.IntN(2) == 0 {
			value = "[" + strings.Join(texts, ",") + "]"
		}
		rec.Value = []byte(value)
	}
	return steps
}

// The rows of records with several events are the same wherever a run crashes,
// also between the first release and this one.
func TestCrashesLeaveTheRowsOfSeveralEvents(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	for name, def := range shapes() {
		for _, f := range []faults{
			{every: 15, commit: 5, flush: 20}, {every: 15, commit: 5, flush: 20, ending: lost}, {every: 1, ending: lost}, {every: 1, flush: 9},
		} {
			t.Run(fmt.Sprintf("%s/%+v", name, f), func(t *testing.T) {
				for seed := range seedCount(3) {
					r := rand.New(rand.NewPCG(seed, 11))
					steps := batched(r, stream(r, 120, [][]Definition{{def}}))
					o := Options{Source: "s", SinglePartition: true}
					want := uncrashed(t, o, steps)
					if len(want.rows) < 5 {
						t.Fatalf("seed %d: only %d rows: the test tests nothing", seed, len(want.rows))
					}
					got := crashed(t, o, r, steps, f)
					compare(t, want.rows, got.rows)
				}
			})
		}
	}
}
