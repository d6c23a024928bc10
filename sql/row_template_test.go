package sql

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

// A new environment writes its only row without a template, and so gives the expected text.
func TestATemplateWritesTheSameRowsAndErrors(t *testing.T) {
	for columns, want := range map[string]templateState{
		"deviceId, System.Timestamp() AS t, 'x' AS c, SUM(v) AS s, SUM(v) * 2 AS d, 7 AS e": templateBuilt,
		"1 AS one, SUM(v) AS s, CAST(deviceId AS bigint) AS bad":                            templateBuilt,
		"SUM(v) AS s, 1 / DATEPART(millisecond, System.Timestamp()) AS bad":                 templateRefused,
		"SUM(v) AS s, '" + strings.Repeat("x", maxTemplate) + "' AS long":                   templateRefused,
	} {
		q := compileOne(t, "SELECT "+columns+" FROM s GROUP BY deviceId, Tumbling(minute, 1)")
		shared := q.NewEnv()
		for i := range 12 {
			key := windows.AppendTuple(nil, windows.StringOf(fmt.Sprintf("device\"%d", i)))
			results := []windows.Value{windows.FloatOf(float64(i) / 3), windows.BigintOf(int64(-i)), {}}[i%3:][:1]
			end := windows.Tick(1+i/4) * windows.Minute
			row := func(env *Env) string {
				env.Counts = Counts{}
				if err := env.SetResult(key, results, end-windows.Minute, end); err != nil {
					t.Fatal(err)
				}
				text := q.AppendRow([]byte("key"), env)
				return fmt.Sprintf("%s, %d errors, %+v", text, len(env.Errors), env.Counts)
			}
			if got, want := row(shared), row(q.NewEnv()); got != want {
				t.Errorf("row %d is %.200s, want %.200s", i, got, want)
			}
		}
		if got := shared.template.state; got != want {
			t.Errorf("%.80s: the template has the state %d, want %d", columns, got, want)
		}
	}
}
