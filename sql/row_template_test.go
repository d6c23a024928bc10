package sql

import (
	"fmt"
	"math/rand/v2"
	"strconv"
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

func TestShortNumbersAreWrittenAsByTheStandardLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range int64(30_000) {
		for _, n := range []int64{i, i * 10_000, digitsLimit - 15_000 + i, -i, r.Int64() >> r.IntN(64)} {
			if got := string(appendInt([]byte("x"), n)); got != "x"+strconv.FormatInt(n, 10) {
				t.Fatalf("%d is written %s", n, got)
			}
			f := float64(n%1e15) / pow10[r.IntN(7)]
			if got := string(appendFloat([]byte("x"), f)); got != "x"+strconv.FormatFloat(f, 'f', -1, 64) {
				t.Fatalf("%v is written %s", f, got)
			}
		}
	}
}

func TestEveryByteIsEscapedWhereverItIsInAString(t *testing.T) {
	for c := range 256 {
		one := string([]byte{byte(c)})
		quoted := appendQuoted(nil, one) // too short to be tested eight bytes at a time
		for at := range 20 {
			before, after := strings.Repeat("a", at), strings.Repeat("z", 19-at)
			want := `"` + before + string(quoted[1:len(quoted)-1]) + after + `"`
			if got := string(appendQuoted(nil, before+one+after)); got != want {
				t.Fatalf("byte %#x at %d gives %s, want %s", c, at, got, want)
			}
		}
	}
}
