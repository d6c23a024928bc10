package actors

import (
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/placement"
)

// PartitionStatus is a partition of the device log with what is folded onto it.
type PartitionStatus struct {
	Partition int32
	Owner     string // process; "": none
	// State is "running", or what keeps the partition from that: that of one of its cores,
	// "moving" without an owner, a trouble such as PartitionUnreachable, or "unknown" when the
	// owner does not answer.
	State        string
	DevicesLag   int64 // records that the core of devices has yet to apply
	PipelinesLag int64 // the same of all cores of pipelines
	Copies       []CopyStatus
	Move         *MoveStatus // nil: it is where it belongs
	TakeOver     *TakeOver   // nil: not known
}

// CopyStatus is a process that keeps a copy of a partition.
type CopyStatus struct {
	Process string
	Warm    bool // it is at the newest checkpoint
}

// MoveStatus is a move of a partition to the process that should have it.
type MoveStatus struct {
	To    string
	Asked bool          // the owner was asked
	In    time.Duration // until it is
	Cold  bool          // but not before there is a copy
}

// TakeOver is what would happen if the owner of a partition died.
type TakeOver struct {
	// Process goes on with the partition; it is the owner itself, started again, when there
	// is no other.
	Process string
	From    string        // FromCopy, FromStore or FromLog
	Age     time.Duration // of the store
	Records int64         // to be replayed
	Seconds float64       // from the death, or the new start, to the first answer; see takeOver
}

// What a take-over goes on from.
const (
	FromCopy  = "copy"
	FromStore = "store"
	FromLog   = "log"
)

// assumedSpeed is how many records a process replays in a second until it has replayed
// enough to tell: less than a small machine does.
const assumedSpeed = 10_000

func (v *clusterView) member(process string) *memberView {
	for i := range v.members {
		if v.members[i].Process == process {
			return &v.members[i]
		}
	}
	return nil
}

// partition joins what the processes have told of one.
func (v *clusterView) partition(p int32, stateRecords func(int32) int64) PartitionStatus {
	s := PartitionStatus{Partition: p, Owner: v.owners[p], State: "moving"}
	for i := range v.members {
		m := &v.members[i]
		if m.holdings == nil || m.NoLog || m.aside { // the copies of such a node take nothing over
			continue
		}
		copied, warm := false, true
		for j := range m.Cores {
			if c := &m.Cores[j]; c.Book == p {
				copied = copied || c.State == "copying"
				warm = warm && c.Warm
			}
		}
		if copied {
			s.Copies = append(s.Copies, CopyStatus{m.Process, warm})
		}
		for _, move := range m.Moves {
			if move.Partition == p {
				s.Move = &MoveStatus{To: m.Process, Asked: move.Asked, In: move.In, Cold: move.Cold}
			}
		}
	}
	if s.Owner == "" {
		return s
	}
	owner := v.member(s.Owner)
	switch trouble := v.troubles[p]; {
	case trouble != "" && trouble != PartitionNoOwner:
		s.State = trouble
		return s
	case owner == nil:
		s.State = PartitionAbandoned
		return s
	case owner.holdings == nil:
		s.State = "unknown"
		return s
	}
	s.State = "running"
	for i := range owner.Cores {
		c := &owner.Cores[i]
		if c.Book != p {
			continue
		}
		if c.State != "running" {
			s.State = c.State
		}
		if c.Kind == host.KindDevices {
			s.DevicesLag += c.Lag
		} else {
			s.PipelinesLag += c.Lag
		}
	}
	s.TakeOver = v.takeOver(p, owner, stateRecords)
	return s
}

// takeOver says what the heir of a partition would go on from: the worst that it has of any
// of the cores. The seconds are the time after which an owner counts as gone, and the time
// to apply what the heir lacks of each core, one after the other, as fast as it replayed
// lately. The few requests to the log that each take-over makes are left out.
func (v *clusterView) takeOver(p int32, owner *memberView, stateRecords func(int32) int64) *TakeOver {
	heir := v.member(v.heirs[p])
	t := &TakeOver{Process: v.heirs[p], From: FromCopy, Seconds: placement.Silence.Seconds()}
	if heir == nil {
		heir, t.Process, t.Seconds = owner, owner.Process, 0
	}
	if heir.holdings == nil {
		return nil
	}
	for i := range owner.Cores {
		c := &owner.Cores[i]
		if c.Book != p {
			continue
		}
		t.Records += c.Lag
		switch has := heir.core(c.Core); {
		case has != nil && has.Warm:
		case has != nil && has.Saved >= 0 && has.Saved <= c.Committed:
			if t.From == FromCopy {
				t.From = FromStore
			}
			t.Age = max(t.Age, has.Age)
			t.Records += c.Committed - has.Saved
		default:
			t.From = FromLog
			if stateRecords == nil {
				return nil
			}
			if c.Kind == host.KindDevices {
				t.Records += stateRecords(p)
			}
			if c.Rewind >= 0 {
				t.Records += c.Committed - c.Rewind
			}
		}
	}
	speed := heir.Speed
	if speed <= 0 {
		speed = assumedSpeed
	}
	t.Seconds += float64(t.Records) / speed
	return t
}

func (h *holdings) core(name string) *coreHolding {
	for i := range h.Cores {
		if h.Cores[i].Core == name {
			return &h.Cores[i]
		}
	}
	return nil
}
