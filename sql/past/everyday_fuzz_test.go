package past

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// everydaySeeds returns valid queries, and a few messages for them.
func everydaySeeds(t testing.TB) ([]string, *historytest.Reader) {
	file, err := os.ReadFile("testdata/postgres.sql")
	if err != nil {
		t.Fatal(err)
	}
	reader := newSameData(1).reader
	reader.Sources[sql.DevicesSource] = [][]history.Row{reader.Sources[sql.DevicesSource][0][:8]}
	return append(strings.Split(strings.TrimSuffix(string(file), ";\n"), ";\n"),
		"WITH m AS (SELECT *, LAG(state) OVER (LIMIT DURATION(hour, 1)) AS l FROM devices d TIMESTAMP BY sampled) SELECT m.*, $1, rank() OVER (ORDER BY $time) FROM m",
		"SELECT System.Timestamp(), LASTVALUE($twin.tags), COLLECT() FROM devices CROSS APPLY GetArrayElements(a) e WHERE e.ArrayIndex IN (SELECT TOP 1 1) GROUP BY TumblingWindow(day, 1)",
	), reader
}

// checkAnyText compiles and runs a text. Only an internal error or a panic is a fault.
func checkAnyText(t *testing.T, reader *historytest.Reader, text string, postgres bool) {
	defer func() {
		if cause := recover(); cause != nil {
			t.Errorf("%s (PostgreSQL's dialect: %t): %v\n%s", text, postgres, cause, debug.Stack())
		}
	}()
	o := CompileOptions{Now: fleetNow, Measured: true, Tables: fleetTable}
	if postgres {
		o.Postgres = &sql.Postgres{Zone: "Europe/Rome"}
	}
	q, err := Compile(text, o)
	if _, ok := errors.AsType[*syntax.Error](err); err != nil && (!ok || strings.Contains(err.Error(), "unknown expression")) {
		t.Errorf("%s: the error is a %T: %v", text, err, err)
	}
	if err != nil {
		return
	}
	var pauses atomic.Int64
	got := runCompiled(t.Context(), q, Options{Reader: reader, To: math.MaxInt64, Measured: true, Limit: 100, Pace: func(context.Context) error {
		if pauses.Add(1) > 50 {
			return errors.New("the query takes too long")
		}
		return nil
	}})
	if got.err != nil && strings.Contains(got.err.Error(), "internal error") {
		t.Errorf("%s: %v", text, got.err)
	}
}

func FuzzEverydaySQL(f *testing.F) {
	seeds, reader := everydaySeeds(f)
	for i, text := range seeds {
		f.Add(text, i%2 == 0)
	}
	f.Fuzz(func(t *testing.T, text string, postgres bool) { checkAnyText(t, reader, text, postgres) })
}

// Changing whole words and brackets gets past the parser far more often than changing bytes does.
func TestQueriesWithExchangedWordsNeverCauseAnInternalError(t *testing.T) {
	seeds, reader := everydaySeeds(t)
	random, word := rand.New(rand.NewPCG(5, 6)), regexp.MustCompile(`'[^']*'|[\w$.]+|::|\|\||[<>=]+|\S`)
	// piece returns the place of one word with the brackets that follow it.
	piece := func(words []string) (from, to int) {
		from = random.IntN(len(words))
		depth := 0
		for to = from; to < len(words) && (to == from || depth > 0 || to == from+1 && words[to] == "("); to++ {
			depth += map[string]int{"(": 1, ")": -1}[words[to]]
		}
		return from, to
	}
	for i := range map[bool]int{false: 500, true: 50_000}[soak.On()] {
		words := word.FindAllString(seeds[random.IntN(len(seeds))], -1)
		for range 1 + random.IntN(2) {
			other := word.FindAllString(seeds[random.IntN(len(seeds))]+" NULL", -1)
			if from, to := piece(words); random.IntN(6) == 0 && to-from < len(words) {
				words = slices.Delete(words, from, to)
			} else {
				first, last := piece(other)
				words = slices.Replace(words, from, to, other[first:last]...)
			}
		}
		checkAnyText(t, reader, strings.Join(words, " "), i%2 == 0)
	}
}
