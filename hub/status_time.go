package hub

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/pki"
)

// certificateComponents shows certificates that somebody has to look at, one each.
func certificateComponents(concerns []pki.Concern) []api.Component {
	list := make([]api.Component, 0, len(concerns))
	for _, c := range concerns {
		state := api.Available
		if c.Due {
			state = api.Degraded
		}
		list = append(list, api.Component{Name: c.Name, State: state, Cause: c.Cause, Impact: c.Impact, Next: c.Next})
	}
	return list
}

// clockOff is by how much stamps may be off without a word.
const clockOff = time.Second

// clockComponent says whether records are stamped by the time that the machine has now.
func clockComponent(c *nodetime.Clock) api.Component {
	out := api.Component{Name: "clock", State: api.Available}
	off := c.Ahead().Round(time.Second)
	if off.Abs() <= clockOff {
		return out
	}
	out.State = api.Degraded
	if c.Follows() {
		out.Cause = fmt.Sprintf("the log's clock and this machine's clock differ by %v", off.Abs())
		out.Impact = "record timestamps use the log's clock, while tokens, certificates and job start times use this machine's clock"
		out.Next = "synchronize the clocks of both machines with a time server (NTP)"
		return out
	}
	if off > 0 {
		out.Cause = fmt.Sprintf("the machine's clock was set back, so record timestamps are %v ahead of it", off)
		out.Impact = "windows based on arrival time are ahead by that amount, and events appear late by the same amount"
		out.Next = fmt.Sprintf("no action is needed if the clock is correct; record timestamps advance 10%% slower for another %v until they match it", off*10)
	} else {
		out.Cause = fmt.Sprintf("the machine's clock was set ahead by %v, and record timestamps do not follow it yet", -off)
		out.Impact = "events appear early by the same amount"
		out.Next = "if the clock is wrong, set it back now; otherwise no action is needed, and record timestamps follow it within a minute"
	}
	return out
}
