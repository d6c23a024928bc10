package forwarded

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgebatch"
)

// scripted is a node whose log can stall and fail on cue, in virtual time. The tests in test/node
// run a Receiver on real nodes.
type scripted struct {
	Node
	t        *testing.T
	receiver *Receiver
	senders  map[device.Ref]registry.Sender

	nodeGone  bool
	appending func([]registry.Forwarded) error // runs before each append, which an error fails

	mu       sync.Mutex // guards the following
	log      []registry.Forwarded
	refusals []string
}

func newScripted(t *testing.T, throttle config.ThrottleConfig) *scripted {
	limiter, err := admission.NewLimiter(&throttle, nil)
	if err != nil {
		t.Fatal(err)
	}
	site := []string{"site"}
	child := registry.Sender{DeviceExists: true, Generation: "1", ParentScopes: site}
	n := &scripted{t: t, senders: map[device.Ref]registry.Sender{
		{Device: "gw"}:                    {DeviceExists: true, Generation: "1", Scope: "site", IoTEdge: true},
		{Device: "child"}:                 child,
		{Device: "child", Module: "m"}:    child,
		{Device: "child", Module: "gone"}: {DeviceExists: true, ParentScopes: site},
		{Device: "off"}:                   {DeviceExists: true, Generation: "1", ParentScopes: site, Disabled: true},
		{Device: "other"}:                 {DeviceExists: true, Generation: "1", ParentScopes: []string{"elsewhere"}},
		{Device: "below", Module: "m"}:    {DeviceExists: true, Generation: "1", ParentScopes: site, IoTEdge: true},
		{Device: "plain"}:                 {DeviceExists: true, Generation: "1"},
	}}
	n.receiver = New(Options{Node: n, Limiter: limiter, Refused: func(r ingest.Refusal) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.refusals = append(n.refusals, r.Client+" "+r.Cause)
	}})
	return n
}

func (n *scripted) PartitionOf(id string) int32 { return int32(len(id)) }

func (n *scripted) Senders(context.Context, []device.Ref) (map[device.Ref]registry.Sender, error) {
	return n.senders, nil
}

func (n *scripted) EndUplinksElsewhere(context.Context, string) (bool, error) {
	return !n.nodeGone, nil
}

func (n *scripted) AppendForwarded(_ context.Context, _ string, messages []registry.Forwarded) error {
	if n.appending != nil {
		if err := n.appending(messages); err != nil {
			return err
		}
	}
	n.write(messages...)
	return nil
}

func (n *scripted) write(messages ...registry.Forwarded) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.log = append(n.log, messages...)
}

func (n *scripted) AppliedOfBatch(_ context.Context, gatewayID string, batch uint64, partitions []int32) (map[devices.BatchItem]bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	applied := map[devices.BatchItem]bool{}
	for _, m := range n.log {
		key := m.DeviceID
		if m.Reason != "" {
			key = gatewayID
		}
		if m.Place.Batch == batch && slices.Contains(partitions, n.PartitionOf(key)) {
			applied[m.Place.BatchItem] = true
		}
	}
	return applied, nil
}

func (n *scripted) open(id string) *Uplink {
	u := n.receiver.Open(id, "https", netip.AddrPort{}, func() {})
	n.t.Cleanup(u.Close)
	return u
}

// readings returns messages of the device child, whose bodies are their offsets.
func readings(count int) []edgebatch.Message {
	messages := make([]edgebatch.Message, count)
	for i := range messages {
		messages[i] = edgebatch.Message{Offset: int64(i), Device: "child", Body: fmt.Append(nil, i)}
	}
	return messages
}

func send(u *Uplink, repeat bool, messages []edgebatch.Message) (edgebatch.Answer, error) {
	payload, err := new(edgebatch.Encoder).Append(nil, &edgebatch.Batch{ID: 7, Repeat: repeat, Messages: messages})
	if err != nil {
		return edgebatch.Answer{}, err
	}
	return u.Take(payload)
}

func (n *scripted) wantAnswer(u *Uplink, repeat bool, messages []edgebatch.Message, appended, known, refused int) {
	n.t.Helper()
	want := edgebatch.Answer{ID: 7, Appended: appended, Known: known, Refused: refused}
	if got, err := send(u, repeat, messages); got != want || err != nil {
		n.t.Errorf("the answer is %+v, %v; want %+v", got, err, want)
	}
}

// wantReadings checks that the log has the readings once each, in order.
func (n *scripted) wantReadings(count int) {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.EqualFunc(n.log, readings(count), func(f registry.Forwarded, m edgebatch.Message) bool { return string(f.Body) == string(m.Body) }) {
		n.t.Errorf("the log has %d messages, want %d in order", len(n.log), count)
	}
}

func TestMessagesThatAGatewayMayNotSendAreDeadLettersOnce(t *testing.T) {
	created := "&%24.ctime=2026-01-02T03%3A04%3A05.0000000Z"
	cases := []struct {
		m      edgebatch.Message
		reason string
	}{
		{edgebatch.Message{Device: "gw"}, ""},
		{edgebatch.Message{Device: "gw", Module: "removed", Generation: "local"}, ""},
		{edgebatch.Message{Device: "child", Generation: "1", Auth: "hub;bridge"}, ""},
		{edgebatch.Message{Device: "child", Module: "m"}, ""},
		{edgebatch.Message{Device: "child", Bag: "k=" + strings.Repeat("v", ingest.MaxBag-2) + created}, ""},
		{edgebatch.Message{Device: "child", Bag: created[1:], Body: make([]byte, ingest.MaxMessage)}, ""},
		{edgebatch.Message{Device: "child", Generation: "0"}, "device_deleted"},
		{edgebatch.Message{Device: "child", Module: "gone"}, "device_deleted"},
		{edgebatch.Message{Device: "nobody"}, "device_deleted"},
		{edgebatch.Message{Device: "off"}, "device_disabled"},
		{edgebatch.Message{Device: "other"}, "device_foreign"},
		{edgebatch.Message{Device: "below", Module: "m"}, "device_foreign"},
		{edgebatch.Message{Device: "plain"}, "device_foreign"},
		{edgebatch.Message{Device: "/jobs/x"}, "malformed"},
		{edgebatch.Message{}, "malformed"},
		{edgebatch.Message{Device: "child", Bag: "k=%zz"}, "malformed"},
		{edgebatch.Message{Device: "child", Body: make([]byte, 2*ingest.MaxMessage)}, "too_large"},
	}
	var messages []edgebatch.Message
	for i, c := range cases {
		c.m.Offset = int64(i)
		messages = append(messages, c.m)
	}
	n := newScripted(t, config.DefaultThrottle())
	n.wantAnswer(n.open("gw"), false, messages, 6, 0, 11)
	for i, c := range cases {
		if got := n.log[i]; got.Reason != c.reason || strings.HasPrefix(got.Auth, "hub") || len(got.Body) > ingest.MaxMessage {
			t.Errorf("message %d: reason %q (%s), credential %s; want reason %q", i, got.Reason, got.Detail, got.Auth, c.reason)
		}
	}
	if !slices.Contains(n.refusals, "off device_disabled") || !slices.Contains(n.refusals, "other device_foreign") {
		t.Errorf("listed as refused: %v", n.refusals)
	}
	// The decisions are different by the time of the repeat.
	n.senders[device.Ref{Device: "off"}], n.senders[device.Ref{Device: "child"}] = n.senders[device.Ref{Device: "child"}], registry.Sender{}
	n.wantAnswer(n.open("gw"), true, messages, 0, len(messages), 0)
}

func TestWholeBatchesThatAreRejected(t *testing.T) {
	n := newScripted(t, config.DefaultThrottle())
	if _, err := send(n.open("plain"), false, []edgebatch.Message{{Device: "plain"}}); !errors.Is(err, ingest.ErrUnauthorized) {
		t.Errorf("from a device that is no edge device: %v", err)
	}
	u := n.open("gw")
	if _, err := u.Take([]byte("not a batch")); !errors.Is(err, ingest.ErrInvalid) {
		t.Errorf("an invalid payload: %v", err)
	}
	n.open("gw")
	if _, err := send(u, false, readings(1)); !errors.Is(err, ingest.ErrClosed) {
		t.Errorf("on a replaced uplink: %v", err)
	}
	n.wantReadings(0)
}

func TestARepeatWaitsForTheEarlierAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newScripted(t, config.DefaultThrottle())
		stall := make(chan struct{})
		n.appending = func([]registry.Forwarded) error { <-stall; return nil }
		messages := readings(2500)
		var attempts sync.WaitGroup
		for _, repeat := range []bool{false, true} {
			u := n.open("gw")
			attempts.Go(func() {
				if _, err := send(u, repeat, messages); !errors.Is(err, ingest.ErrClosed) {
					t.Errorf("an attempt that was replaced: %v", err)
				}
			})
			synctest.Wait()
		}
		u := n.open("gw")
		attempts.Go(func() { n.wantAnswer(u, true, messages, 1500, 1000, 0) })
		synctest.Wait()
		close(stall)
		attempts.Wait()
		n.wantReadings(2500)
		if u.Close(); len(n.receiver.uplinks) > 0 || n.receiver.room.Usage(0).Used != 0 {
			t.Errorf("%d gateways are still registered, or memory was not released", len(n.receiver.uplinks))
		}
	})
}

func TestAFailedAppendEndsTheAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newScripted(t, config.DefaultThrottle())
		u, messages := n.open("gw"), readings(2500)
		n.appending = func(part []registry.Forwarded) error {
			n.write(part[:300]...)
			return device.ErrUnavailable
		}
		for _, repeat := range []bool{false, true} {
			if _, err := send(u, repeat, messages); !errors.Is(err, device.ErrUnavailable) {
				t.Errorf("got %v", err)
			}
		}
		n.appending = nil
		n.wantAnswer(u, true, messages, 1900, 600, 0)
		n.wantReadings(2500)
	})
}

func TestTheLastRequestOfADeadNodeMayFollowTheFirstQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newScripted(t, config.DefaultThrottle())
		n.appending = func(part []registry.Forwarded) error {
			time.AfterFunc(lastRequestWait/2, func() { n.write(part[:2]...) })
			return device.ErrUnavailable
		}
		if _, err := send(n.open("gw"), false, readings(5)); err == nil {
			t.Error("the first attempt succeeded")
		}
		n.appending, n.nodeGone = nil, true
		n.wantAnswer(n.open("gw"), true, readings(5), 3, 2, 0)
		n.wantReadings(5)
	})
}

func TestOtherMessagesAtTheSameOffsetsAreNoRepeats(t *testing.T) {
	n := newScripted(t, config.DefaultThrottle())
	messages := readings(4)
	n.wantAnswer(n.open("gw"), false, messages, 4, 0, 0)
	messages[1].Body, messages[2].Bag, messages[3].Module = []byte("new"), "k=v", "m"
	n.wantAnswer(n.open("gw"), true, messages, 3, 1, 0)
}

func TestRateLimitsDelayABatchAndLoseNothing(t *testing.T) {
	for _, throttle := range []config.ThrottleConfig{{Units: 1, D2C: "10/s"}, {Units: 1, DeviceMessages: "10/s"}} {
		synctest.Test(t, func(t *testing.T) {
			n := newScripted(t, throttle)
			first := n.open("gw")
			time.AfterFunc(2500*time.Millisecond, first.Close)
			if _, err := send(first, false, readings(100)); !errors.Is(err, ingest.ErrClosed) {
				t.Errorf("got %v", err)
			}
			n.wantReadings(30)
			n.wantAnswer(n.open("gw"), true, readings(100), 70, 30, 0)
			n.wantReadings(100)
		})
	}
}
