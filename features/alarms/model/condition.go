package model

import (
	"fmt"
	"strings"
)

// truth is ordered so that AND is the minimum, OR is the maximum, and NOT is the negation.
type truth int

const (
	no truth = iota - 1
	unknown
	yes
)

// Comparison compares a field with a limit. The zero value is no comparison.
type Comparison struct {
	Field string
	Below bool
	Limit int
}

// Condition has up to two comparisons. The zero value is no condition.
type Condition struct {
	Parts [2]Comparison
	Or    bool
}

func (c Condition) parts() []Comparison {
	n := 0
	for n < len(c.Parts) && c.Parts[n].Field != "" {
		n++
	}
	return c.Parts[:n]
}

func (c Condition) sql() string {
	var texts []string
	for _, p := range c.parts() {
		operator := ">"
		if p.Below {
			operator = "<"
		}
		texts = append(texts, fmt.Sprint(p.Field, " ", operator, " ", p.Limit))
	}
	if c.Or {
		return strings.Join(texts, " OR ")
	}
	return strings.Join(texts, " AND ")
}

func (c Condition) of(m *Message) (result truth) {
	for i, p := range c.parts() {
		part := no
		if value, sent := m.Fields[p.Field]; !sent {
			part = unknown
		} else if p.Below && value < p.Limit || !p.Below && value > p.Limit {
			part = yes
		}
		switch {
		case i == 0:
			result = part
		case c.Or:
			result = max(result, part)
		default:
			result = min(result, part)
		}
	}
	return result
}

// reading is what a version of a rule sees in a message.
type reading struct {
	time           Millis
	device, values string
	when, clear    truth
}

func (r *Rule) read(s *Step) reading {
	m := &s.Message
	v := reading{time: s.At, device: s.Device, when: r.When.of(m), clear: r.Clear.of(m)}
	if r.Clear == (Condition{}) {
		v.clear = -v.when
	}
	if r.EventTime {
		v.time = m.Time
	}
	values := map[string]any{}
	for _, c := range []Condition{r.When, r.Clear} {
		for _, p := range c.parts() {
			values[p.Field] = nil
			if value, sent := m.Fields[p.Field]; sent {
				values[p.Field] = value
			}
		}
	}
	v.values = string(encode(values))
	return v
}
