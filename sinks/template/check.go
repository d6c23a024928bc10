package template

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// Check finds the placeholders that get no value. It compares them with the columns of the topic's
// queries if those are known, and otherwise with the delivered rows. It is safe for concurrent use.
type Check struct {
	source  string
	used    []string
	columns func() []string

	mu       sync.Mutex
	observed bool
	unseen   []string // the used columns that no delivered row has had
}

// NewCheck returns the check of the columns that templates use. columns returns the names of all
// columns that rows can have, or nil if they are not known; it may be nil. source begins the warning
// about unknown columns, as in "the topic's query has".
func NewCheck(used []string, columns func() []string, source string) *Check {
	return &Check{source: source, used: used, columns: columns, unseen: slices.Clone(used)}
}

// Observe records the columns of a row that is about to be delivered.
func (c *Check) Observe(r *Row) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observed = true
	c.unseen = slices.DeleteFunc(c.unseen, func(name string) bool {
		_, found := r.Column(name)
		return found
	})
}

// Warnings returns the problems as sentences for the user.
func (c *Check) Warnings() (all []string) {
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
	if c.observed && len(c.unseen) > 0 {
		all = append(all, fmt.Sprintf("no delivered row has had a column for the template's %s; check the spelling", asPlaceholders(c.unseen)))
	}
	return all
}

func asPlaceholders(names []string) string {
	return fmt.Sprintf("{{%.300s}}", strings.Join(names, "}}, {{"))
}
