package sql

import (
	"strings"
	"testing"
)

func TestPatternsThatAreSlowToParseAreRefused(t *testing.T) {
	for _, class := range []string{`\pL`, `[B-\uFFFF]`} {
		_, err := Compile("SELECT REGEXMATCH(s, '"+strings.Repeat(class, 2500)+"') AS m INTO o FROM i", Options{})
		if err == nil || !strings.Contains(err.Error(), "too many Unicode classes") {
			t.Errorf("%s: %v", class, err)
		}
	}
}
