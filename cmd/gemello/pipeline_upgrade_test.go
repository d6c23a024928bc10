package main

import (
	"net/url"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
)

func TestStatusNamesThePipelinesThatNewerRulesWouldChange(t *testing.T) {
	s := &nodeSummary{Pipelines: []api.Pipeline{
		{PipelineSpec: api.PipelineSpec{Name: "counts"}, Rules: 3},
		{PipelineSpec: api.PipelineSpec{Name: "peaks"}, Rules: 3, NewerRules: []string{"MIN and MAX"}},
	}}
	var b strings.Builder
	if s.printPipelines(&b); !strings.Contains(b.String(), "newer SQL rules can give other rows for: peaks\n") {
		t.Errorf("status:\n%s", &b)
	}
}

func TestANodeThatIgnoresNewRulesIsReported(t *testing.T) {
	for rules, ignored := range map[int]bool{0: true, 4: false} {
		if err := checkStartFlags(url.Values{"newRules": {"true"}}, &api.Pipeline{Rules: rules}); (err != nil) != ignored {
			t.Errorf("a response with version %d: %v", rules, err)
		}
	}
}
