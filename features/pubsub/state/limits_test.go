package state

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// greedyState returns a state in which one user has connected sessions that take most of the room.
func greedyState() (s *State, refs []Ref) {
	s = New()
	s.Apply(0, 0, &Limits{SessionBytes: 100_000})
	for i := range 100 {
		refs = append(refs, Ref{Key{bus.User, "greedy", fmt.Sprint(i)}, 1})
		s.Apply(s.Position(), 0, &Connect{Ref: refs[i], Process: "p", Expiry: 60})
	}
	return s, refs
}

func TestUnacknowledgedMessagesStayWithinTheShare(t *testing.T) {
	s, refs := greedyState()
	inflight := []Inflight{{Offset: 3, QoS: 1, Retained: true}}
	for offset := range int64(500) {
		inflight = append(inflight, Inflight{Offset: 1000 + offset, QoS: 1})
	}
	for _, ref := range refs {
		s.Apply(max(s.Position(), 2000), 0, &Disconnect{Ref: ref, Expiry: 60, Next: 1500, Inflight: slices.Clone(inflight)})
	}
	if err := s.CheckConnect(&Connect{Ref: Ref{Key{bus.Device, "plug", ""}, 1}}); err != nil {
		t.Error(err)
	}
	if first := s.Session(refs[0].Key); len(first.Inflight) != len(inflight) {
		t.Errorf("a session with room has kept %d messages", len(first.Inflight))
	}
	if last := s.Session(refs[99].Key); last.Inflight != nil || !slices.Equal(last.Backlog, Spans{{1000, 1500}}) {
		t.Errorf("a session without room has %d messages and the backlog %v", len(last.Inflight), last.Backlog)
	}
}

func TestWillsStayWithinTheShare(t *testing.T) {
	s, refs := greedyState()
	for size := 500; size < 5000; size += 500 {
		for _, ref := range refs {
			c := &Connect{Ref: ref, Process: "p", Expiry: 60, Will: &Will{Record: make([]byte, size)}}
			if err := s.CheckConnect(c); err == nil {
				s.Apply(s.Position(), 0, c)
			} else if !errors.Is(err, bus.ErrQuota) {
				t.Fatal(err)
			}
		}
	}
	if used := s.Usage().SessionBytes; used > 87_500 {
		t.Errorf("one user has %d of 100000 bytes", used)
	}
}
