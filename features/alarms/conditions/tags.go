package conditions

import (
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/sql"
)

// Tags compiles a stored rule, and returns the tags that the rule reads.
func Tags(rule *alarm.Stored) (protect.Tags, error) {
	c, err := Compile(rule.Rule)
	if err != nil {
		return nil, err
	}
	tags := query.ConditionTags(rule.Devices)
	for _, x := range c.expressions() {
		tags = append(tags, sql.Tags(x.Query)...)
	}
	return tags, nil
}
