package forward

import "testing"

func TestMessagesAtTheOffsetsOfLostMessagesAreSent(t *testing.T) {
	r := newRig(t, 1<<20)
	r.store(0, 5, 0, "")
	r.turn(false)
	// The state says that five other messages with these offsets were sent.
	q := &r.queues[0]
	q.Last.Sum++
	q.Next, q.Messages, q.Bytes, r.unsaved = q.End, 0, 0, true
	check(t, r.save())
	r.restart()
	if r.drain(); len(r.hub.messages()) != 5 {
		t.Errorf("the hub has %d messages, want 5", len(r.hub.messages()))
	}
}
