package action

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// writeCaused writes a row that was computed from the twin change of a request.
func (r *rig) writeCaused(id, requestID string) {
	record := rows(id, 1)[0]
	record.Headers = []eventlog.Header{{Key: device.HeaderCause, Value: []byte(requestID)}}
	r.write(record)
}

func (r *rig) lastRequestID() string { return fmt.Sprint("rows/0/", r.next-1) }

func (r *rig) wantActions(id string, want int) {
	r.Helper()
	if got := len(r.hub.numbers(id)); got != want {
		r.Errorf("%s had %d actions, want %d", id, got, want)
	}
}

func TestALoopIsSlowedAndDelaysNoOtherDevice(t *testing.T) {
	for _, maxAge := range []string{"", "2s"} {
		withRig(t, definition.Sink{Action: "twin", MaxAge: maxAge}, func(r *rig) {
			r.hub.fromTwins = true
			r.open(sinks.Partition{SinkID: "1", Topic: "rows"})
			for range loopRows + 1 {
				r.writeCaused("d0", r.lastRequestID())
			}
			r.writeCaused("d1", "a request of the device")
			r.wantActions("d0", loopRows)
			r.wantActions("d1", 1)
			if !r.warns("feeds its own action in a loop") {
				t.Errorf("the warnings are %q", r.sink.Warnings())
			}
			r.pass(loopPause)
			r.wantActions("d0", loopRows+1)
		})
	}
}

func TestChangesFromOutsideAreNotSlowed(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin"}, func(r *rig) {
		r.hub.fromTwins = true
		r.open(sinks.Partition{SinkID: "1", Topic: "rows"})
		for range 20 {
			r.writeCaused("d0", "a request of the device")
			r.writeCaused("d0", r.lastRequestID()) // a second step, after which the flow ends
		}
		r.wantActions("d0", 40)
	})
}
