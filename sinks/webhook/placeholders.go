package webhook

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/template"
)

// placeholderCheck finds the placeholders that get no value.
type placeholderCheck struct {
	*template.Check
	misplaced []string // warnings about placeholders outside the template
}

// newPlaceholderCheck returns the check of a definition. t and columns may be nil.
func newPlaceholderCheck(d *definition.Sink, t *template.Body, columns func() []string) *placeholderCheck {
	var used []string
	if t != nil {
		used = t.Columns()
	}
	source := "the topic's query has"
	if d.Alarms {
		columns, source = alarmColumns, "an alarm event has"
	}
	c := &placeholderCheck{Check: template.NewCheck(used, columns, source)}
	const misplaced = "%s has a placeholder ({{…}}), which is sent as it is written; placeholders work only in the template"
	if strings.Contains(d.Webhook, "{{") || strings.Contains(strings.ToUpper(d.Webhook), "%7B%7B") {
		c.misplaced = append(c.misplaced, fmt.Sprintf(misplaced, "the URL"))
	}
	if strings.Contains(d.Headers, "{{") {
		c.misplaced = append(c.misplaced, fmt.Sprintf(misplaced, "a header"))
	}
	return c
}

func (c *placeholderCheck) warnings() []string { return slices.Concat(c.misplaced, c.Warnings()) }
