package sql

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage/stagetest"
)

// The files testdata/lists-*.hex have the state of this script, as two releases encoded it, after these records:
//
//	{"k":2.0,"n":1,"v":"95","t":"2025-06-01T07:00:01-01:00"}
//	{"k":2.0,"n":2.0,"v":7,"t":"2025-06-01T08:00:03Z"}
const storedLists = `SELECT 9 / k AS k, TopOne(n) OVER (ORDER BY v DESC) AS high, TopOne(n) OVER (ORDER BY t) AS oldest,
	TopOne(n) OVER (ORDER BY CAST(v AS nvarchar(max)) DESC) AS text, CollectTop(3, n) OVER (ORDER BY k, t DESC) AS newest,
	MIN(v) AS least, MAX(v) AS most, FIRST(n) AS first, LASTVALUE(n) AS last FROM s GROUP BY k, Tumbling(minute, 1)`

func TestListsOfEarlierReleasesContinue(t *testing.T) {
	const want = `{"k":4.5,"high":1,"oldest":1,"text":1,` +
		`"newest":[{"rank":1,"value":2},{"rank":2,"value":3},{"rank":3,"value":1}],"least":7,"most":"95","first":1,"last":3}`
	q := compileOne(t, storedLists)

	for _, name := range []string{"0.2", "0.2-partials", "0.4", "0.4-partials"} {
		op := storedOperator(t, q, "testdata/lists-"+name+".hex")

		s := NewScanner(q)
		record := `{"k":2.0,"n":3,"v":50,"t":"2025-06-01T08:00:02Z"}`
		if err := s.Scan([]byte(record), &Envelope{Enqueued: 3, Offset: 2}); err != nil {
			t.Fatal(err)
		}

		env := s.Env(0)
		key, args := q.AppendKey(nil, env), q.AppendArgs(nil, env)
		op.AddFloats(nil, 2, env.Timestamp, key, env.KeyFloats, args)

		var got []byte
		results := q.NewEnv()
		err := op.Fire(windows.Hour, func(r *windows.Result) error {
			err := results.Show(r)
			got = q.AppendRow(got, results)
			return err
		})
		if err != nil || string(got) != want {
			t.Errorf("%s: got %s, %v, want %s", name, got, err, want)
		}
	}
}

// storedOperator returns an operator that has loaded the store in a file, or has merged the partials in it.
func storedOperator(t *testing.T, q *Query, path string) *windows.Operator {
	t.Helper()
	op, err := windows.New(windows.Options{Window: *q.Window, Aggregates: q.Aggregates, Reorder: q.Reorder()})
	if err != nil {
		t.Fatal(err)
	}

	stored := stagetest.ReadStore(t, path)
	if !strings.Contains(path, "partials") {
		if err := op.Load(stored); err != nil {
			t.Fatal(err)
		}
		return op
	}

	for key, partial := range stored.Entries {
		if _, err := op.Merge(0, 2, []byte(key), partial); err != nil {
			t.Fatal(err)
		}
	}
	return op
}
