package verify

import (
	"fmt"
	"strconv"

	"github.com/gemello/gemello/persistence/eventlog"
)

// sequence checks the sequence numbers of the events topic, whose records it is given in the order
// of each partition. The zero value is ready to use.
type sequence struct {
	next   map[int32]int64 // by partition; the hub of a run is new, so each starts at 0
	faults []string
}

func (s *sequence) add(r *eventlog.Record) {
	text, want := headerOf(r, eventlog.HeaderSequenceNumber), s.next[r.Partition]
	if text == "" && headerOf(r, "iothub-message-source") != "Telemetry" {
		return // a system event
	}
	if s.next == nil {
		s.next = map[int32]int64{}
	}
	number, err := strconv.ParseInt(text, 10, 64)
	if err != nil || number != want {
		s.faults = append(s.faults, fmt.Sprintf("the event at %s/%d@%d has the sequence number %q; expected %d", r.Topic, r.Partition, r.Offset, text, want))
	}
	if err == nil {
		s.next[r.Partition] = number + 1
	}
}

// judgeSequence reports the events whose sequence number does not follow the previous one.
func (v *Verdict) judgeSequence(s *sequence) {
	for _, fault := range s.faults {
		v.find(&v.Wrong, "%s", fault)
	}
}
