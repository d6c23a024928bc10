package sinksim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// maxFindings limits the findings of one kind at one destination.
const maxFindings = 3

// Verdict is the result of a run.
type Verdict struct {
	Rounds, Nodes int
	// Rows, Patches and Messages count the committed rows of the three result topics. Rejected
	// counts the rows that PostgreSQL had to reject.
	Rows, Rejected, Patches, Messages int
	Lost, Doubled, Wrong              int
	verify.Findings
	Elapsed time.Duration
}

// Passed reports whether every row and action arrived exactly once.
func (v *Verdict) Passed() bool { return v.Lost+v.Doubled+v.Wrong == 0 }

func (v *Verdict) String() string {
	nodes := "1 node"
	if v.Nodes > 1 {
		nodes = fmt.Sprint(v.Nodes, " nodes")
	}
	return fmt.Sprintf("%s: %d rounds on %s, %d rows to tables, files and Kafka (%d rejected by PostgreSQL), %d twin patches, %d messages: %d lost, %d doubled, %d wrong (%s)",
		verify.ResultWord(v.Passed()), v.Rounds, nodes, v.Rows, v.Rejected, v.Patches, v.Messages, v.Lost, v.Doubled, v.Wrong, v.Elapsed.Round(time.Second))
}

// compare records how the items at a destination differ from the expected items, in any order.
func (v *Verdict) compare(destination string, want, got []string) {
	expected, found := counts(want), counts(got)
	var lost, doubled, wrong int
	note := func(count *int, n int, format string, args ...any) {
		if *count < maxFindings {
			v.Findings = append(v.Findings, destination+": "+fmt.Sprintf(format, args...))
		}
		*count += n
	}
	for _, item := range slices.Sorted(maps.Keys(expected)) {
		if missing := expected[item] - found[item]; missing > 0 {
			note(&lost, missing, "%s is missing", item)
		} else if missing < 0 {
			note(&doubled, -missing, "%s arrived %d times instead of %d", item, found[item], expected[item])
		}
	}
	for _, item := range slices.Sorted(maps.Keys(found)) {
		if expected[item] == 0 {
			note(&wrong, found[item], "%s is not expected", item)
		}
	}
	v.Lost, v.Doubled, v.Wrong = v.Lost+lost, v.Doubled+doubled, v.Wrong+wrong
}

func counts(items []string) map[string]int {
	n := map[string]int{}
	for _, item := range items {
		n[item]++
	}
	return n
}
