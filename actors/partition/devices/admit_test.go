package devices

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// outcome sends a message and returns "routed" or the reason of its dead letter.
func (f *fleet) outcome(id string, headers ...string) string {
	f.t.Helper()
	out := f.tell(id, "", `{"n":1}`, headers...)
	if len(out) != 1 {
		f.t.Fatalf("the message gave %q, want one record", out)
	}
	if topics(out) == "events" {
		return "routed"
	}
	_, reason, _ := strings.Cut(out[0], `{"reason":"`)
	reason, _, _ = strings.Cut(reason, `"`)
	if topics(out) != f.core.o.DeadLetter || !strings.Contains(out[0], `"payload":"{\"n\":1}"`) {
		f.t.Errorf("%q is no dead letter with the payload", out[0])
	}
	return reason
}

func TestMessagesOfDisabledAndDeletedDevicesAreDeadLetters(t *testing.T) {
	f := routedFleet(t, Routing{})
	first := f.apply(device.KindIdentity, "d1", change(t, "d1", "", device.Enabled)).Document.Identity.GenerationID
	body, err := identityBody(device.Ref{Device: "d1", Module: "m"}, "", "")
	if err != nil {
		t.Fatal(err)
	}
	ofModule := f.module(device.KindIdentity, "d1", "m", string(body)).Document.Identity.GenerationID
	senders := [][]string{
		{device.HeaderGeneration, first, device.HeaderAuth, "device;sas"},
		{device.HeaderGeneration, ofModule, device.HeaderModule, "m"},
		{device.HeaderGeneration, first, device.HeaderAuth, authBridge},
		nil, // written to the log by another producer
	}
	const routed, disabled, deleted = "routed", partition.ReasonDisabled, partition.ReasonDeleted
	refused := int64(0)
	want := func(when string, outcomes ...string) {
		t.Helper()
		for range 2 { // the second time from the cache
			for i, headers := range senders {
				if got := f.outcome("d1", headers...); got != outcomes[i] {
					t.Errorf("%s, sender %q: %s, want %s", when, headers, got, outcomes[i])
				}
				if outcomes[i] != routed {
					refused++
				}
			}
		}
	}
	want("enabled", routed, routed, routed, routed)
	f.apply(device.KindIdentity, "d1", change(t, "d1", "*", device.Disabled))
	want("disabled", disabled, disabled, disabled, disabled)
	f.apply(device.KindIdentity, "d1", change(t, "d1", "*", device.Enabled))
	want("enabled again", routed, routed, routed, routed)
	f.module(device.KindDelete, "d1", "m", "")
	want("module deleted", routed, deleted, routed, routed)
	f.apply(device.KindDelete, "d1", "")
	want("deleted", deleted, deleted, deleted, routed)
	second := f.apply(device.KindIdentity, "d1", change(t, "d1", "", device.Enabled)).Document.Identity.GenerationID
	want("created again", deleted, deleted, routed, routed)
	if got := f.outcome("d1", device.HeaderGeneration, second); got != routed {
		t.Errorf("the new identity's message: %s", got)
	}
	var figures partition.Figures
	if f.core.Report(&figures); figures.Routing.Refused != refused {
		t.Errorf("%d messages counted as refused, want %d", figures.Routing.Refused, refused)
	}
}

// State must not depend on whether a message is refused: stores of nodes that routed the
// message hold its activity.
func TestARefusedMessageLeavesTheStateOfARoutedOne(t *testing.T) {
	f := routedFleet(t, Routing{})
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", device.Disabled))
	f.outcome("d1")
	doc, err := f.core.Get(device.Ref{Device: "d1"})
	if err != nil || !doc.Presence.LastActivity.Equal(f.log[1].Arrival.Time()) {
		t.Errorf("last activity %v, %v; want the message's arrival", doc.Presence.LastActivity, err)
	}
	f.commit()
	f.core.Suppress(true)
	if out := f.tell("d1", "", "{}"); len(out) > 0 {
		t.Errorf("a replay wrote %q", out)
	}
}
