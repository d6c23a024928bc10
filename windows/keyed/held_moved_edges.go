package keyed

import (
	"errors"
)

// moveTimers gives the loaded groups the present end of their slice, if new zone rules have moved that end: see
// [windows.Window.PresentEdge]. All groups are in the slice of the watermark, so their timers are equal.
func (h *Held) moveTimers() error {
	if h.keys.Len() == 0 {
		return nil
	}
	saved := h.keys.Earliest()
	present := h.window.PresentEdge(saved)
	if present == saved {
		return nil
	}

	// The map gives only its first timer, so the keys are collected before any timer is set again.
	var keys []string
	for e, _ := h.keys.Next(saved + 1); e != nil; e, _ = h.keys.Next(saved + 1) {
		keys = append(keys, string(e.Key()))
	}
	for _, key := range keys {
		if e := h.keys.Get([]byte(key)); e != nil {
			h.keys.SetTimer(e, present)
		}
	}
	return errors.Join(h.keys.Err(), h.windows.Reopen(present))
}
