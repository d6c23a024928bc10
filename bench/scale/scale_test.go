package scale

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestTheAuditFindsEachKindOfFault(t *testing.T) {
	// Device 1 is connected, and has two acknowledged updates.
	offline, online := twinRow{deviceID(0), "Disconnected", 0}, twinRow{deviceID(1), "Connected", 2}
	for name, c := range map[string]struct {
		rows []twinRow
		want string
	}{
		"correct twins":              {[]twinRow{offline, online}, "<nil>"},
		"an unacknowledged update":   {[]twinRow{offline, {deviceID(1), "Connected", 3}}, "<nil>"},
		"a repeated row":             {[]twinRow{online, online}, "1 of 2 devices are missing"},
		"devices of other fleets":    {[]twinRow{online, {DeviceID: "0"}, {DeviceID: deviceID(2)}}, "1 of 2 devices are missing"},
		"a lost update":              {[]twinRow{offline, {deviceID(1), "Connected", 1}}, "1 twins have lost"},
		"an unnoticed connection":    {[]twinRow{offline, {deviceID(1), "Disconnected", 2}}, "1 show a wrong"},
		"an unnoticed disconnection": {[]twinRow{{deviceID(0), "Connected", 0}, online}, "1 show a wrong"},
	} {
		a := newAudit(2, func(device int) bool { return device == 1 }, map[int]int{1: 2})
		for _, row := range c.rows {
			a.add(row)
		}
		if got := fmt.Sprint(a.verdict()); !strings.Contains(got, c.want) {
			t.Errorf("%s: the verdict is %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAdmittedDevicesSendAndOnlyWithinTheirCredit(t *testing.T) {
	c := &connection{first: 10, tally: &tally{}, links: make([]link, 2*linksPerDevice), unacked: map[uint32]time.Time{}}
	receive := func(frame codec.Body) {
		if err := c.receive(frame); err != nil {
			t.Fatal(err)
		}
	}
	c.attachLocked(10, telemetryLink)
	c.attachLocked(11, telemetryLink)
	receive(&codec.Flow{Handle: new(c.handle(10, telemetryLink)), LinkCredit: 3})
	receive(&codec.Detach{Handle: c.handle(11, telemetryLink), Error: &codec.Error{Description: "no memory"}})
	for range 4 {
		c.send(10, nil, time.Now())
		c.send(11, nil, time.Now())
	}
	receive(&codec.Disposition{First: 0, Last: 1, State: codec.State{Outcome: codec.Accepted}})
	receive(&codec.Disposition{First: 2, Last: 2, State: codec.State{Outcome: codec.Rejected}})

	messages := c.tally.messages.take()
	got := fmt.Sprintf("%d connected, %d pending, %d sent, %d accepted, %d rejected, %d skipped",
		c.tally.connected.Load(), c.pending, c.delivery, messages.succeeded, messages.failed, c.tally.skipped.Load())
	if want := "1 connected, 0 pending, 3 sent, 2 accepted, 1 rejected, 1 skipped"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	var out strings.Builder
	if c.tally.printProblems(&out); !strings.Contains(out.String(), "no memory") {
		t.Errorf("the reason for the refusal is missing in %q", out.String())
	}
}
