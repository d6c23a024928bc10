package query

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/device/latest"
)

// Freshness decides which latest values are stale. The devices cores know neither the time nor the types,
// so a query brings both along.
type Freshness struct {
	Now time.Time
	// Types are in the order in which they select devices. The list can end after the last type with limits.
	Types []TypeLimits
	// Conditions also marks what depends on unfit or stale values through WHERE and GROUP BY. A node of the
	// release 23b5785d does not set it, because that node cannot read the groups of undecided devices.
	Conditions bool
}

// TypeLimits are the limits of the devices that a type selects.
type TypeLimits struct {
	Selector *Query
	Limits   latest.Limits
}

// LimitsOf returns the limits of a device or module, or nil.
func (f Freshness) LimitsOf(s Source) latest.Limits {
	for _, t := range f.Types {
		if t.Selector.Match(s) {
			return t.Limits
		}
	}
	return nil
}

// freshnessMark begins the binary form of a query with Freshness. A line with a sentFreshness follows.
const freshnessMark = 2

type sentFreshness struct {
	Now        int64 // in Unix milliseconds
	Types      []sentLimits
	Conditions bool `json:",omitempty"`
}

type sentLimits struct {
	Selector []byte
	Limits   latest.Limits
}

func (q *Query) appendFreshness(b []byte) []byte {
	if q.Freshness == nil {
		return b
	}
	f := q.Freshness()
	sent := sentFreshness{Now: f.Now.UnixMilli(), Conditions: f.Conditions}
	for _, t := range f.Types {
		sent.Types = append(sent.Types, sentLimits{[]byte(t.Selector.String()), t.Limits})
	}
	line, _ := json.Marshal(sent) // bytes, names and numbers always encode
	return append(append(append(b, freshnessMark), line...), '\n')
}

// cutFreshness reads what appendFreshness has written, and returns the bytes after it.
func cutFreshness(b []byte) (_ func() Freshness, rest []byte, err error) {
	if len(b) == 0 || b[0] != freshnessMark {
		return nil, b, nil
	}
	line, rest, _ := bytes.Cut(b[1:], []byte("\n"))
	var sent sentFreshness
	if err := json.Unmarshal(line, &sent); err != nil {
		return nil, nil, errorAt("", 0, "the query's limits for stale values are malformed")
	}
	f := Freshness{Now: time.UnixMilli(sent.Now), Conditions: sent.Conditions}
	for _, t := range sent.Types {
		selector, err := parsePrinted(t.Selector)
		if err != nil {
			return nil, nil, err
		}
		f.Types = append(f.Types, TypeLimits{selector, t.Limits})
	}
	return func() Freshness { return f }, rest, nil
}
