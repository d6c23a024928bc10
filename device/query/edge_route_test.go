package query

import (
	"strings"
	"testing"
)

func TestEdgeRouteConditions(t *testing.T) {
	m := &Message{
		System: func(name string) (string, bool) { return "filter", name == "connectionmoduleid" },
		Property: func(name string) (string, bool) {
			return "high", name == "level" || name == "$outputName" || name == "$dt-subject"
		},
		Body: `{"n":5,"nothing":null,"long":"` + strings.Repeat("x", maxJoined) + `"}`,
	}
	for condition, want := range map[string]Verdict{
		"{$connectionModuleId} = 'filter' AND {$body.n}=5":    Yes,
		"{$outputName} = 'high'":                              Unknown,
		"is_defined({$dt-subject})":                           No,
		"$outputName = 'high'":                                Yes,
		"length('{$a}') = 4":                                  Yes,
		"level || '-' || $connectionModuleId = 'HIGH-filter'": Yes,
		"level||missing = 'high'":                             Unknown,
		"level || $body.n = 'high5'":                          Unknown,
		"is_defined($body.long || 'x')":                       No,
		"(missing ?? other ?? level) = 'high'":                Yes,
		"(level ?? 'low') = 'low'":                            No,
		"is_null($body.nothing ?? 1)":                         Yes,
		"$body.missing > 3 ?? true":                           Yes,
		"$body.n < 3 ?? false OR true":                        No,
		"($body.n < 3 ?? false) OR true":                      Yes,
	} {
		r, err := ParseEdgeRoute(condition)
		if err != nil {
			t.Fatalf("%s: %v", condition, err)
		}
		printed, err := ParseEdgeRoute(r.String())
		if err != nil {
			t.Fatalf("%s is printed as %s: %v", condition, r, err)
		}
		if got, again := r.Match(m), printed.Match(m); got != want || again != want {
			t.Errorf("%s: got %d, and %d as %s; want %d", condition, got, again, r, want)
		}
	}
	for _, condition := range []string{"?? a", "a ??", "a || ", "a | b", "a ? b", "{$a"} {
		if _, err := ParseEdgeRoute(condition); err == nil {
			t.Errorf("%s is accepted", condition)
		}
	}
	// An older node of a cluster could not read such a route of the hub.
	for _, condition := range []string{"a ?? b", "a || b = 'c'", "{$a} = 'b'"} {
		if _, err := ParseRoute(condition); err == nil {
			t.Errorf("%s is accepted in a route of the hub", condition)
		}
	}
}
