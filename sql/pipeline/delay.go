package pipeline

import (
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/windows"
)

// ExpandDelay replaces the setting delay with the two tolerances that it stands for. Every reader of
// settings calls it last. given reports whether the user has set a key such as out_of_order.
//
// The delay itself is neither stored nor sent. So both spellings are the same pipeline, nodes of
// earlier releases understand it, and a client can read a definition, change late and write it back.
func (d *Definition) ExpandDelay(given func(key string) bool) *Error {
	if d.Delay == "" {
		return nil
	}
	for _, key := range []string{"late", "out_of_order"} {
		if given(key) {
			return &Error{Key: "delay", Value: d.Delay, Allowed: "either delay or " + key + ", because delay sets both late and out_of_order"}
		}
	}
	parsed, err := duration.Parse(d.Delay)
	if err != nil {
		return &Error{Key: "delay", Value: d.Delay, Allowed: err.Error()}
	}
	delay := windows.Ticks(parsed)
	if e := checkSpan("delay", delay); e != nil {
		return e
	}
	d.Late, d.OutOfOrder, d.Delay = delay, delay, ""
	return nil
}

// HasDelay reports whether one delay describes both tolerances. Texts for users then name the delay.
func (d *Definition) HasDelay() bool { return d.Late == d.OutOfOrder }
