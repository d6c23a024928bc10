package sql

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/syntax"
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

func TestACostlyComputedPatternIsNotParsedDuringCompilation(t *testing.T) {
	for text, folded := range map[string]bool{`REGEXMATCH('a', REPLICATE('a', 2))`: true, `REGEXMATCH('a', REPLICATE('\pL', 2))`: false} {
		x, _, fault := syntax.ParseExpr(text)
		if fault != nil {
			t.Fatal(fault)
		}
		c := &compiler{compilation: newCompilation(&Options{}), q: &Query{}}
		if got, err := c.expr(x); err != nil || got.constant() != folded {
			t.Errorf("%s: folded is %v, with the error %v", text, got.constant(), err)
		}
	}
}
