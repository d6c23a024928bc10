package node

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/gateways/forwarded"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// site is a gateway with six children, and a batch of theirs with one message of a foreign device.
type site struct {
	t     *testing.T
	log   *eventlog.Log
	batch edgebatch.Batch
}

const siteMessages = 30

func newSite(t *testing.T, log *eventlog.Log, n *actors.Node) *site {
	put := func(id device.Identity) (e device.Entry) {
		id.Auth.Type = device.AuthNone
		hubtest.Eventually(t, "device "+id.DeviceID, func() bool {
			_, _ = n.PutIdentity(t.Context(), device.Change{Wanted: id}) // its partition may be moving
			var err error
			e, err = n.Identity(t.Context(), id.Ref())
			return err == nil
		})
		return e
	}
	scope := put(device.Identity{DeviceID: "gw", IoTEdge: true}).Identity.DeviceScope
	put(device.Identity{DeviceID: "foreign"})
	s := &site{t: t, log: log, batch: edgebatch.Batch{ID: edgebatch.NewID(), Messages: []edgebatch.Message{{Device: "foreign"}}}}
	for i := range siteMessages {
		id := fmt.Sprint("child", i%6)
		if i < 6 {
			put(device.Identity{DeviceID: id, DeviceScope: scope})
		}
		s.batch.Messages = append(s.batch.Messages, edgebatch.Message{Offset: int64(i + 1), Device: id, Body: fmt.Appendf(nil, "%02d", i)})
	}
	return s
}

// open returns an uplink to a node, whose appends go through via.
func (s *site) open(n *actors.Node, via forwarded.Node, ended func()) *forwarded.Uplink {
	limiter, err := admission.NewLimiter(&config.ThrottleConfig{Units: 1}, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	r := forwarded.New(forwarded.Options{Node: via, Limiter: limiter})
	n.ShareUplinks(r.EndUplinks)
	return r.Open("gw", "https", netip.AddrPort{}, ended)
}

func (s *site) payload(repeat bool) []byte {
	s.batch.Repeat = repeat
	payload, err := new(edgebatch.Encoder).Append(nil, &s.batch)
	if err != nil {
		s.t.Fatal(err)
	}
	return payload
}

// repeat sends the batch to a node until it is answered, as a gateway does.
func (s *site) repeat(n *actors.Node) (answer edgebatch.Answer) {
	hubtest.Eventually(s.t, "the answer to a repeat", func() bool {
		var err error
		answer, err = s.open(n, n, func() {}).Take(s.payload(true))
		return err == nil
	})
	return answer
}

// wantOnce checks that the device log has each message once, in order within its partition.
func (s *site) wantOnce(n *actors.Node) {
	s.t.Helper()
	offsets, err := s.log.Offsets(s.t.Context(), "hub.device-log")
	if err != nil {
		s.t.Fatal(err)
	}
	total, refused := 0, 0
	for p, o := range offsets {
		var bodies []string
		err := s.log.ReadRange(s.t.Context(), "hub.device-log", p, o.Start, o.High, func(r *eventlog.Record) error {
			if registry.IsTelemetry(r) {
				bodies = append(bodies, string(r.Value))
			} else if slices.ContainsFunc(r.Headers, func(h eventlog.Header) bool { return string(h.Value) == "refuse" }) {
				refused++
			}
			return nil
		})
		if total += len(bodies); err != nil || !slices.IsSorted(bodies) || len(slices.Compact(slices.Clone(bodies))) < len(bodies) {
			s.t.Errorf("partition %d has %v, %v", p, bodies, err)
		}
	}
	if row := hubtest.Rows(s.t, s.log, n, "hub.dead-letter", 1)[0]; total != siteMessages || refused != 1 || row["reason"] != "device_foreign" || row["key"] != "foreign" {
		s.t.Errorf("the log has %d messages and %d refusals; the first dead letter is %v", total, refused, row)
	}
}

// lossy appends only the first messages of a part, after it has been told to go on.
type lossy struct {
	*actors.Node
	begun, proceed chan struct{}
}

func (l lossy) AppendForwarded(ctx context.Context, gateway string, messages []registry.Forwarded) error {
	close(l.begun)
	<-l.proceed
	if err := l.Node.AppendForwarded(context.WithoutCancel(ctx), gateway, messages[:10]); err != nil {
		return err
	}
	return device.ErrUnavailable
}

func TestARepeatAfterARestartAppendsWhatIsMissing(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	dir := t.TempDir()
	node := hubtest.StartActors(t, log, dir)
	s := newSite(t, log, node)
	first := lossy{node, make(chan struct{}), make(chan struct{})}
	close(first.proceed)
	if _, err := s.open(node, first, func() {}).Take(s.payload(false)); err == nil {
		t.Error("the first attempt succeeded")
	}
	hubtest.StopActors(t, node)
	node = hubtest.StartActors(t, log, dir)
	defer hubtest.StopActors(t, node)
	if a := s.repeat(node); a.Known != 10 || a.Appended != siteMessages-9 {
		t.Errorf("the answer is %+v", a)
	}
	s.wantOnce(node)

	if n, err := node.ForgetDeletedGateways(t.Context()); n != 0 || err != nil {
		t.Errorf("%d memories of an existing gateway were deleted, %v", n, err)
	}
	if err := node.DeleteIdentity(t.Context(), device.Ref{Device: "gw"}, "*", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{2, 0} {
		if n, err := node.ForgetDeletedGateways(t.Context()); n != want || err != nil {
			t.Errorf("%d memories were deleted, %v; want %d", n, err, want)
		}
	}
}

// The first attempt stalls on one node, and appends
// only after the repeat on another node has ended its uplink. The last repeat follows a failover.
func TestBatchesAreTakenOnceOnThreeNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	c := hubtest.NewCluster(t)
	a, b := c.Start("a", t.TempDir()), c.Start("b", t.TempDir())
	s := newSite(t, c.Log, b)
	third := c.Start("c", t.TempDir())
	hubtest.Eventually(t, "three nodes", func() bool { return len(b.Reach()) == 3 })

	first := lossy{a, make(chan struct{}), make(chan struct{})}
	u, payload, failed := s.open(a, first, func() { time.AfterFunc(200*time.Millisecond, func() { close(first.proceed) }) }), s.payload(false), make(chan struct{})
	go func() {
		defer close(failed)
		for t.Context().Err() == nil { // the senders cannot be looked up while their partition moves
			_, _ = u.Take(payload)
			select {
			case <-first.begun:
				return
			default:
			}
		}
	}()
	<-first.begun
	s.repeat(b)
	<-failed
	c.Stop("a")
	if answer := s.repeat(third); answer.Known != siteMessages+1 {
		t.Errorf("the answer is %+v", answer)
	}
	s.wantOnce(b)
}
