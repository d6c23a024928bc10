package pipelines_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/cmd/cases"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// Every story has fast clocks, disorder, repeated messages, NULLs, text, gaps and restarting counters.
func TestTimeSeriesAgreeWithAModel(t *testing.T) {
	for _, th := range []theme{
		{name: "clocks"},
		{name: "duplicates", duplicates: true},
		{name: "hold", hold: true},
		{name: "calendar", calendar: true},
		{name: "hold and calendar", hold: true, calendar: true},
		{name: "all", duplicates: true, hold: true, calendar: true},
	} {
		for seed := range pipelines.SeedCount(160) {
			t.Run(fmt.Sprint(th.name, "/", seed), func(t *testing.T) {
				if testing.Short() && seed >= 2 {
					t.Skip("slow: runs in make test-all")
				}
				s := newStory(seed, th)
				t.Logf("%s\n%d partitions, %+v", s.query(), s.partitions, s.policies)
				want := s.rows(true)
				t.Run("cores", func(t *testing.T) { expectRows(t, s.onCores(t, seed), want) })
				t.Run("test case", func(t *testing.T) { expectRows(t, s.asTestCase(t), want) })
				t.Run("past", func(t *testing.T) {
					from, to := s.period()
					expectRows(t, s.overThePast(t, from, to), s.rows(false))
				})
			})
		}
	}
}

// A range of whole windows has the same rows as those windows have in a longer range. So the query must
// read the values that are held into its range, and must hold nothing past the end.
func TestARangeOfThePastHasTheHeldRowsOfTheModel(t *testing.T) {
	for seed := range pipelines.SeedCount(100) {
		s := newStory(seed, theme{hold: true, calendar: seed%2 == 0})
		s.byArrival, s.includesStart = true, true
		for i := range s.messages {
			s.messages[i].event = s.messages[i].arrival
		}
		if s.window.size != s.window.hop {
			continue
		}
		spans := s.window.spans(s.messages[50].arrival, s.messages[100].arrival, true)
		from, to := spans[len(spans)/2].start, spans[len(spans)-1].end
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if testing.Short() && seed >= 5 {
				t.Skip("slow: runs in make test-all")
			}
			t.Logf("%s\nfrom %s to %s", s.query(), timeText(from), timeText(to))
			expectRows(t, s.overThePast(t, from, to), slices.DeleteFunc(s.rows(false), func(row object) bool {
				return row["at"].(string) <= timeText(from) || row["at"].(string) > timeText(to)
			}))
		})
	}
}

// expectRows compares rows in any order, and ignores the rounding errors of numbers.
func expectRows(t *testing.T, texts []string, want []object) {
	t.Helper()
	if len(want) == 0 {
		t.Fatal("the model has no rows")
	}
	got := make([]object, len(texts))
	for i, text := range texts {
		if err := json.Unmarshal([]byte(text), &got[i]); err != nil {
			t.Fatalf("unexpected output %s", text)
		}
	}
	for _, rows := range [][]object{got, want} {
		slices.SortFunc(rows, func(a, b object) int { return cmp.Compare(fmt.Sprint(a["at"], a["k"]), fmt.Sprint(b["at"], b["k"])) })
	}
	same := func(a, b any) bool {
		x, isNumber := a.(float64)
		y, alsoNumber := b.(float64)
		return a == b || isNumber && alsoNumber && math.Abs(x-y) < 1e-6
	}
	got, want = append(got, nil), append(want, nil) // so that a missing last row is a difference
	for i := range want {
		if !maps.EqualFunc(got[i], want[i], same) {
			t.Fatalf("got %d rows, want %d; row %d differs:\n got %s\nwant %s", len(got)-1, len(want)-1, i, encoded(got[i]), encoded(want[i]))
		}
	}
}

func ticks(ms int64) windows.Tick { return windows.Tick(ms) * windows.Millisecond }

func (m message) key() []byte { return []byte(m.fields["deviceId"].(string)) }

func (s *story) definition() pipelines.Definition {
	d := pipelines.Definition{Name: "p", Query: s.query(), Late: ticks(s.late), OutOfOrder: ticks(s.outOfOrder), Early: ticks(s.early), OnEarly: "clamp"}
	if s.drop {
		d.OnLate, d.OnOutOfOrder, d.OnEarly = "drop", "drop", "drop"
	}
	return d.EnsureDefaults()
}

func (s *story) onCores(t *testing.T, seed uint64) []string {
	records := make([][]partition.Record, s.partitions)
	for _, m := range s.messages {
		p := m.partition
		records[p] = append(records[p], partition.Record{Offset: int64(len(records[p])), Arrival: ticks(m.arrival), Key: m.key(), Value: encoded(m.fields)})
	}
	_, to := s.period()
	return pipelines.RunWithFaults(t, seed, s.definition(), records, ticks(to+200*s.grain))
}

// asTestCase returns the rows of gemello pipeline test.
func (s *story) asTestCase(t *testing.T) (rows []string) {
	in := cases.Input{ArrivalBy: "received", Content: cases.Content{Format: cases.JSON}}
	for _, m := range s.messages {
		in.Text = append(append(in.Text, encoded(m.fields)...), '\n')
	}
	c := cases.Case{Definition: s.definition(), Partitions: int32(s.partitions), Inputs: []cases.Input{in}, RunOnly: true}
	outcome := c.Run(cases.Options{})
	if outcome.Err != nil {
		t.Fatal(outcome.Err)
	}
	for _, row := range outcome.Result.Outputs["o"] {
		rows = append(rows, string(row.Value))
	}
	return rows
}

// overThePast returns the rows of gemello sql.
func (s *story) overThePast(t *testing.T, from, to int64) (rows []string) {
	q, err := past.Compile(s.query(), past.CompileOptions{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = q.Run(t.Context(), past.Options{Reader: s, From: from, To: to, ScratchDir: t.TempDir(), Row: func(row []byte) error {
		rows = append(rows, string(row))
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// Open returns the messages as a history. Like the files of a history, its parts are sorted by key.
func (s *story) Open(_ context.Context, _ string, f history.Filter) (*history.Snapshot, error) {
	var rows []history.Row
	for i, m := range s.messages {
		if m.arrival >= f.From && m.arrival < f.To {
			rows = append(rows, history.Row{Key: m.key(), Time: m.arrival, Partition: int32(m.partition), Offset: int64(i), Body: encoded(m.fields)})
		}
	}
	snapshot := &history.Snapshot{Close: func() {}}
	for chunk := range slices.Chunk(rows, 40) {
		p := &historyPart{info: history.PartInfo{MinTime: chunk[0].Time, MaxTime: chunk[len(chunk)-1].Time, Rows: int64(len(chunk))}}
		slices.SortStableFunc(chunk, func(a, b history.Row) int { return slices.Compare(a.Key, b.Key) })
		for i := range chunk {
			p.batch.Append(&chunk[i])
		}
		snapshot.Parts = append(snapshot.Parts, p)
	}
	return snapshot, nil
}

type historyPart struct {
	info  history.PartInfo
	batch history.Batch
}

func (p *historyPart) Info() history.PartInfo { return p.info }

func (p *historyPart) Scan(_ context.Context, visit func(*history.Batch) error) error {
	return visit(&p.batch)
}
