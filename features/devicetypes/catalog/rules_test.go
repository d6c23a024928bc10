package catalog

import (
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
)

// hubWithRules has only the setting with the version of the rules.
type hubWithRules struct {
	Settings
	rules windows.Rules
}

func (h hubWithRules) WithPrefix(string) (map[string][]byte, uint64) {
	return map[string][]byte{settings.Rules: settings.RulesEntry(uint32(h.rules)).Value}, 1
}

func TestATypeGetsTheRulesThatAllNodesKnow(t *testing.T) {
	for _, want := range []windows.Rules{windows.Rules5, windows.NewestRules} {
		c := Catalog{settings: hubWithRules{rules: want}}
		if got := c.sqlRules(); got != want {
			t.Errorf("a hub with version %d stores version %d", want, got)
		}
	}
}
