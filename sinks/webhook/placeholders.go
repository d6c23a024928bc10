package webhook

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/sinks/definition"
)

// placeholderCheck finds the placeholders that get no value. It compares a template with the
// columns of the topic's queries if those are known, and otherwise with the posted rows.
type placeholderCheck struct {
	misplaced []string        // warnings about placeholders outside the template
	source    string          // the subject of the warning about unknown columns
	used      []string        // the columns that the template reads
	columns   func() []string // see SinkOptions.Columns

	mu     sync.Mutex
	posted bool
	unseen []string // the used columns that no posted row has had
}

// newPlaceholderCheck returns the check of a definition. t and columns may be nil.
func newPlaceholderCheck(d *definition.Sink, t *template, columns func() []string) *placeholderCheck {
	c := &placeholderCheck{columns: columns, source: "the topic's query has"}
	if d.Alarms {
		c.columns, c.source = alarmColumns, "an alarm event has"
	}
	const misplaced = "%s has a placeholder ({{…}}), which is sent as it is written; placeholders work only in the template"
	if strings.Contains(d.Webhook, "{{") || strings.Contains(strings.ToUpper(d.Webhook), "%7B%7B") {
		c.misplaced = append(c.misplaced, fmt.Sprintf(misplaced, "the URL"))
	}
	if strings.Contains(d.Headers, "{{") {
		c.misplaced = append(c.misplaced, fmt.Sprintf(misplaced, "a header"))
	}
	if t != nil {
		for _, part := range t.parts {
			if part.column != "" && !slices.Contains(c.used, part.column) {
				c.used = append(c.used, part.column)
			}
		}
	}
	c.unseen = slices.Clone(c.used)
	return c
}

// observe records the columns of a row that is about to be posted.
func (c *placeholderCheck) observe(a *alert) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.posted = true
	c.unseen = slices.DeleteFunc(c.unseen, func(name string) bool {
		_, found := member(a.members, name)
		return found
	})
}

func (c *placeholderCheck) warnings() []string {
	all := slices.Clone(c.misplaced)
	var columns []string
	if c.columns != nil && len(c.used) > 0 {
		columns = c.columns()
	}
	if columns != nil {
		unknown := slices.DeleteFunc(slices.Clone(c.used), func(name string) bool {
			return slices.ContainsFunc(columns, func(column string) bool { return strings.EqualFold(column, name) })
		})
		if len(unknown) > 0 {
			all = append(all, fmt.Sprintf("%s no column for the template's %s; its columns are %.300s", c.source, asPlaceholders(unknown), strings.Join(columns, ", ")))
		}
		return all
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.posted && len(c.unseen) > 0 {
		all = append(all, fmt.Sprintf("no posted row has had a column for the template's %s; check the spelling", asPlaceholders(c.unseen)))
	}
	return all
}

func asPlaceholders(names []string) string {
	return fmt.Sprintf("{{%.300s}}", strings.Join(names, "}}, {{"))
}
