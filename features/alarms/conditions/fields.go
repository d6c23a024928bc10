package conditions

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sql"
)

// Field is a field of the payload that the conditions of a rule read.
type Field struct {
	// Name is the field's name in the values of an alarm.
	Name string   `json:"name"`
	Path []string `json:"path"`
}

// Fields returns the fields that the conditions of a rule read, in the order of their appearance. A rule
// that cannot be compiled has none.
func Fields(rule alarm.Rule) (fields []Field) {
	c, err := Compile(rule)
	if err != nil {
		return nil
	}
	for _, m := range membersOf(new(newCondition(c.when)), new(newCondition(c.clear))) {
		if path := m.of.pathOf(m.operand); path != nil {
			fields = append(fields, Field{m.name, path})
		}
	}
	return fields
}

// pathOf returns the path of an operand that is a field of the payload, and otherwise nil.
func (c *condition) pathOf(o *sql.Operand) []string {
	for _, f := range c.x.Query.PayloadFields() {
		if strings.Join(f.Path, ".") == o.Text {
			return f.Path
		}
	}
	return nil
}

// paths returns the paths of the payload's fields that a condition reads.
func (c *condition) paths() (paths [][]string) {
	for i := range c.operands {
		if path := c.pathOf(&c.operands[i]); path != nil {
			paths = append(paths, path)
		}
	}
	return paths
}

// readsMessage reports whether an expression, which may be nil, reads the payload or the properties of a message.
func readsMessage(x *expression) bool {
	if x == nil {
		return false
	}
	c := newCondition(x)
	return x.Query.Needs()&sql.NeedsProperties != 0 || slices.ContainsFunc(c.operands, func(o sql.Operand) bool {
		return !strings.HasPrefix(o.Text, "$twin") || c.pathOf(&o) != nil
	})
}
