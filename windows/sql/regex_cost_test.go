package sql

import (
	"strings"
	"testing"
)

func TestCheckPatternsAddsUpTheScriptsOfARequest(t *testing.T) {
	for class, count := range map[string]int{`\pL`: 600, `[B-\uFFFF]`: 120} {
		script := "SELECT RegexMatch(s, CONCAT('^', '" + strings.Repeat(class, count) + "')) AS m INTO o FROM i"
		if one, two := CheckPatterns(script), CheckPatterns(script, script); one != nil || two == nil {
			t.Errorf("%s: one script gives %v, and two give %v", class, one, two)
		}
	}
}

func TestAStoredScriptCompilesWhateverItsPatternsCost(t *testing.T) {
	if _, err := Compile("SELECT REGEXMATCH(s, '"+strings.Repeat(`\pZ`, 2500)+"') AS m INTO o FROM i", Options{}); err != nil {
		t.Error(err)
	}
}
