package past

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/bench"
)

// pair is a query in gemello's SQL and in DuckDB's. Its columns are those of [keyedValue].
type pair struct{ name, own, peer string }

// keyedValue is a row of a pair's answer. A query may leave out the key and the time.
type keyedValue struct {
	K any
	T string
	V float64
}

// suite is a list of pairs whose CPU times are compared together.
type suite struct {
	name    string            // the start of the names of its benchmark lines
	request map[string]string // the members of the node's requests, apart from the query
	pairs   []pair
	runs    int // of each query in a round; more runs even out the steps in which CPU time is counted

	means, worst []float64 // the ratios of the node's CPU time to DuckDB's, for each round
}

// leastCost is added to the CPU time of both programs, so that tiny queries do not decide the mean.
const leastCost = 10 * time.Millisecond

// round measures each pair, and checks that the answers agree. duck may be nil.
func (s *suite) round(ctx context.Context, n node, duck *duckDB, out io.Writer) error {
	var ownFigures, peerFigures []any
	var logSum, worst float64
	for _, q := range s.pairs {
		own, peer, err := s.measure(ctx, n, duck, q)
		if err != nil {
			return fmt.Errorf("%s: %w", q.name, err)
		}

		ownFigures = append(ownFigures, own.Seconds(), q.name+"-cpu-s")
		peerFigures = append(peerFigures, peer.Seconds(), q.name+"-cpu-s")
		ratio := float64(own+leastCost) / float64(peer+leastCost)
		logSum, worst = logSum+math.Log(ratio), max(worst, ratio)
	}

	bench.Report(out, s.name+"/gemello", 1, ownFigures...)
	if duck == nil {
		return nil
	}

	mean := math.Exp(logSum / float64(len(s.pairs)))
	s.means, s.worst = append(s.means, mean), append(s.worst, worst)
	bench.Report(out, s.name+"/duckdb", 1, peerFigures...)
	bench.Report(out, s.name+"/ratio", 1, mean, "mean", worst, "worst")
	return nil
}

// measure returns the mean CPU times of a pair.
func (s *suite) measure(ctx context.Context, n node, duck *duckDB, q pair) (own, peer time.Duration, err error) {
	request := map[string]string{"query": q.own}
	maps.Copy(request, s.request)

	var got, want []keyedValue
	for range s.runs {
		c, err := n.post(ctx, request, &got)
		if err != nil {
			return 0, 0, fmt.Errorf("gemello: %w", err)
		}
		own += c.cpu / time.Duration(s.runs)
	}
	if len(got) == 0 {
		return 0, 0, fmt.Errorf("gemello has no rows for %s", q.own)
	}
	if duck == nil {
		return own, 0, nil
	}

	for range s.runs {
		_, c, err := duck.query(&want, q.peer)
		if err != nil {
			return 0, 0, err
		}
		peer += c.cpu / time.Duration(s.runs)
	}
	if !sameRows(got, want) {
		return 0, 0, fmt.Errorf("the %d rows of gemello differ from the %d rows of DuckDB", len(got), len(want))
	}

	return own, peer, nil
}

// sameRows ignores the order of the rows, and the last digits of their values.
func sameRows(got, want []keyedValue) bool {
	for _, rows := range [...][]keyedValue{got, want} {
		slices.SortFunc(rows, func(a, b keyedValue) int {
			return cmp.Or(strings.Compare(fmt.Sprint(a.K), fmt.Sprint(b.K)), strings.Compare(a.T, b.T), cmp.Compare(a.V, b.V))
		})
	}

	return slices.EqualFunc(got, want, func(a, b keyedValue) bool {
		return a.K == b.K && a.T == b.T && math.Abs(a.V-b.V) <= 1e-9*math.Abs(b.V)
	})
}
