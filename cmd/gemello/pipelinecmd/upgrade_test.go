package pipelinecmd

import (
	"net/url"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
)

func TestANodeThatIgnoresNewRulesIsReported(t *testing.T) {
	for rules, ignored := range map[int]bool{0: true, 4: false} {
		if err := checkStartFlags(url.Values{"newRules": {"true"}}, &pipelineapi.Pipeline{Rules: rules}); (err != nil) != ignored {
			t.Errorf("a response with version %d: %v", rules, err)
		}
	}
}
