package tracker

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
)

func TestNoCallerTakesTheMemoryOfOtherRules(t *testing.T) {
	for name, fill := range map[string]func(h *harness){
		"invented keys": func(h *harness) {
			h.apply(0, alarm.Rule{Name: "quiet", Silent: "1s", Key: "site"})
			for i := range 1000 {
				h.Heard(h.Rule("quiet"), fmt.Sprint(i), at(0))
			}
			if h.advance(2); h.Rule("quiet").Active() == 0 {
				h.t.Error("the keys have left no memory for their own alarms")
			}
		},
		"mutes": func(h *harness) {
			for i := 0; h.Mute("hot", fmt.Sprint(i), at(100), at(1)) == nil; i++ {
				h.commit()
			}
		},
		"notes": func(h *harness) {
			for i := range 1000 {
				h.send(1, fmt.Sprint(i), "hot")
			}
			if _, _, err := h.AcknowledgeAll(nil, "hot", "ada", strings.Repeat("x", 100), at(1)); !errors.Is(err, ErrNoMemory) {
				h.t.Errorf("acknowledging with a note: %v", err)
			}
			var key string
			for key = range h.Rule("hot").entries {
				if h.Rule("hot").entries[key].ack == nil {
					break
				}
			}
			if _, err := h.Acknowledge(nil, "hot", key, "ada", "", at(1)); err != nil {
				h.t.Errorf("acknowledging without a note: %v", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t, Options{MaxBytes: 50_000}, hot(""))
			fill(h)
			h.apply(2, alarm.Rule{Name: "fire", When: "fire"})
			if h.send(3, "kitchen", "hot"); h.Rule("fire").Active() != 1 {
				t.Errorf("another rule cannot raise an alarm; %d bytes are used", h.Used())
			}
		})
	}
}
