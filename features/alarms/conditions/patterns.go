package conditions

import (
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sql"
)

// maxPatternBytes limits the [PatternBytes] of one rule. It allows about 8,000 characters of patterns.
const maxPatternBytes = 2 << 20

// PatternBytes estimates the memory of a rule's expressions that call REGEXMATCH, without compiling
// them. A short pattern can expand to megabytes, which stay in memory for as long as the rule exists.
func PatternBytes(rule *alarm.Rule) (total int64) {
	for _, text := range []string{rule.When, rule.Clear, rule.Key, rule.TimestampBy} {
		if strings.Contains(strings.ToUpper(text), "REGEXMATCH") {
			total += sql.ConditionMemory(text)
		}
	}
	return total
}

func checkPatterns(rule *alarm.Rule) error {
	if PatternBytes(rule) <= maxPatternBytes {
		return nil
	}
	return &alarm.RuleError{Flag: "when", Msg: "the patterns of REGEXMATCH in this rule need too much memory; " +
		"write each pattern as a string literal, and use fewer or shorter repetitions such as {100}"}
}
