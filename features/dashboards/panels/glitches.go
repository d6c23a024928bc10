package panels

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// INCREASE never waits for the next reading, so it counts a glitch at the end of a period, and takes it back in the
// next period. A panel can know better. If its query has the step counterStep, the panel first looks for glitches, also
// after its range, and then runs the query without those readings.
//
// Why not in the query itself: it reads nothing after its range, and a join with the next reading would keep all
// readings of the longest gap in memory.

// counterStep names a step with the columns meter and reading.
const counterStep = "[$counters]"

// These limit the readings that are left out, because the query lists them. INCREASE deals with the smaller glitches.
const (
	maxGlitches    = 500
	maxGlitchBytes = syntax.MaxText / 2
)

// readingID identifies a row of counterStep.
const readingID = "CONCAT(meter, ' ', CAST(System.Timestamp() AS nvarchar(max)), ' ', TRY_CAST(reading AS float))"

// glitchQuery follows counterStep, and takes the longest gap in seconds. It lists the readings that lie outside their two
// neighbors, unless the later neighbor is lower. A reading between two zeros stays, because the zeros may be the glitches.
const glitchQuery = `), [$numbers] AS (
  SELECT meter, ` + readingID + ` AS id, TRY_CAST(reading AS float) AS n
  FROM ` + counterStep + ` WHERE TRY_CAST(reading AS float) IS NOT NULL
), [$neighbors] AS (
  SELECT n AS later,
    LAG(id) OVER (PARTITION BY meter LIMIT DURATION(second, %[1]d)) AS id,
    LAG(n) OVER (PARTITION BY meter LIMIT DURATION(second, %[1]d)) AS middle,
    LAG(n, 2) OVER (PARTITION BY meter LIMIT DURATION(second, %[1]d)) AS earlier
  FROM [$numbers]
)
SELECT id, ABS(middle - earlier) AS size FROM [$neighbors]
WHERE earlier <= later AND (middle < earlier OR (middle > later AND later <> 0))
ORDER BY size DESC`

// withoutGlitches returns the query for a range. That is the panel's query itself unless counterStep has glitches.
func (p panelRun) withoutGlitches(ctx context.Context, r pastsql.Range) (*compiled, error) {
	step, found := p.query.text.step(counterStep)
	gap := p.query.longestHold()
	if !found || gap == 0 {
		return p.query, nil
	}

	ids, err := p.findGlitches(ctx, step, gap, r)
	if err != nil || len(ids) == 0 {
		return p.query, err
	}

	const unfiltered = "[$unfiltered]"
	filter := fmt.Sprintf("), %s AS (SELECT * FROM %s WHERE %s NOT IN (%s))", counterStep, unfiltered, readingID, strings.Join(ids, ", "))
	name, closing := tokens{step.first, step.first + 1}, tokens{step.end - 1, step.end}

	return p.query.edited(slices.Concat(p.query.edits, []edit{{name, unfiltered}, {closing, filter}}), r)
}

// findGlitches returns the readingID of each glitch that can affect a range, as a literal.
func (p panelRun) findGlitches(ctx context.Context, step tokens, gap windows.Tick, r pastsql.Range) (ids []string, err error) {
	remainder := tokens{step.end - 1, len(p.query.text.tokens)}
	q, err := p.query.edited([]edit{{remainder, fmt.Sprintf(glitchQuery, gap/windows.Second)}}, r)
	if err != nil {
		return nil, err
	}

	size := 0
	add := func(row []byte) error {
		var glitch struct{ ID string }
		err := json.Unmarshal(row, &glitch)

		literal := syntax.QuoteString(glitch.ID)
		size += len(literal)
		if size <= maxGlitchBytes {
			ids = append(ids, literal)
		}
		return err
	}

	r.Span = windows.SpanOfMillis(max(r.FromMillis()-gap.Millis(), 0), r.ToMillis()+gap.Millis())
	_, err = p.place.Run(ctx, q.Query, pastsql.Request{Range: r, Limit: maxGlitches, Row: add})
	return ids, err
}

// edited returns a copy of the query with other edits.
func (c *compiled) edited(edits []edit, r pastsql.Range) (*compiled, error) {
	other := *c
	if err := other.use(edits, c.bucket, r, c.now); err != nil {
		return nil, fmt.Errorf("cannot look for glitches in the step %s, which needs the columns meter and reading: %w%.0w", counterStep, err, rest.ErrSQL)
	}
	return &other, nil
}

// longestHold returns 0 for a query without HOLD.
func (c *compiled) longestHold() (longest windows.Tick) {
	for _, plan := range c.Plans {
		for _, node := range plan.Nodes() {
			if hold, ok := node.Operator.(sql.Hold); ok {
				longest = max(longest, hold.Valid)
			}
		}
	}
	return longest
}

// step returns the tokens of a step of WITH, from its name to its closing parenthesis.
func (t *queryText) step(name string) (tokens, bool) {
	// A step is defined before it is read.
	first := slices.IndexFunc(t.tokens, func(at token) bool { return t.sql[at.from:at.to] == name })
	if first < 0 {
		return tokens{}, false
	}

	depth := 0
	for i := first; i < len(t.tokens); i++ {
		switch t.textOf(tokens{i, i + 1}) {
		case "(":
			depth++
		case ")":
			depth--
			if depth == 0 {
				return tokens{first, i + 1}, true
			}
		}
	}
	return tokens{}, false
}
