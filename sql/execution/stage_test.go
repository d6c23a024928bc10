package execution

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/stage"
	"github.com/gemello/gemello/windows/stage/stagetest"
)

// longestList keeps the values of the longest list that a stage has emitted.
type longestList struct{ values []int64 }

func (l *longestList) Row(*stage.Row) error                  { return nil }
func (l *longestList) Fail(*stage.Row, errkind.Kind, string) {}

func (l *longestList) Result(r *windows.Result) error {
	entries := r.Values[0].Array()
	if len(entries) <= len(l.values) {
		return nil
	}

	l.values = nil
	for i := range entries {
		entry := entries[i].Array()
		l.values = append(l.values, entry[len(entry)-1].Bigint())
	}
	return nil
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The files have the state as 0.4 encoded it: the value 80 is in the window, and 90 still waits for the watermark.
func TestListsOfEarlierReleasesContinueInSlidingAndSessionWindows(t *testing.T) {
	const top = "SELECT CollectTop(3, v) OVER (ORDER BY v DESC) AS top FROM s GROUP BY "

	// A query without an operator computes the same argument straight from a record.
	plain, err := sql.Compile(top+"TumblingWindow(minute, 1)", sql.Options{})
	check(t, err)
	scanner := sql.NewScanner(plain[0])
	check(t, scanner.Scan([]byte(`{"v":50}`), &sql.Envelope{Enqueued: 3}))
	row := &stage.Row{Time: 3, Values: plain[0].AppendArgs(nil, scanner.Env(0))}

	for name, window := range map[string]string{"sliding": "SlidingWindow(minute, 1)", "session": "SessionWindow(minute, 1, 10)"} {
		queries, err := sql.Compile(top+window, sql.Options{})
		check(t, err)

		var got longestList
		s, err := NewStage(queries[0], nil, stage.Storage{Prefix: []byte("p")}, &got)
		check(t, err)
		check(t, s.Load(stagetest.ReadStore(t, "testdata/"+name+"-0.4.hex")))
		check(t, s.Add(0, row))
		check(t, s.Advance(windows.Hour))

		if want := []int64{90, 80, 50}; !slices.Equal(got.values, want) {
			t.Errorf("%s: got %v, want %v", name, got.values, want)
		}
	}
}
