package amqp

import (
	"context"
	"errors"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// fakeEvents has the events 5 to 14 at the offsets 10 to 19 of partition 0.
// The other node answers what a test sends to stronger.
type fakeEvents struct {
	shown    chan ingest.EventReader
	stronger chan []ingest.EventReader
}

func (fakeEvents) Hub(context.Context) (EventHub, error) {
	return EventHub{Name: "hub", Partitions: 1}, nil
}

func (fakeEvents) Partition(_ context.Context, partition int32) (EventPartition, error) {
	if partition != 0 {
		return EventPartition{}, ingest.ErrNotFound
	}
	return EventPartition{Start: 10, End: 20, First: 5, Newest: NewestEvent{Offset: 19, Number: 14}}, nil
}

func (fakeEvents) OffsetOf(_ context.Context, _ int32, number int64) (int64, bool, error) {
	return number + 5, number <= 15, nil
}

func (fakeEvents) Since(context.Context, int32, time.Time) (int64, error) { return 15, nil }

func (fakeEvents) Read(ctx context.Context, _ int32, from int64, offer func(*Event, NewestEvent) bool, ready <-chan struct{}) error {
	for ; from < 20; from++ {
		for !offer(&Event{Offset: from, Number: from - 5, Enqueued: time.Unix(from, 0)}, NewestEvent{Offset: 19, Number: 14}) {
			select {
			case <-ready:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	<-ctx.Done()
	return ctx.Err()
}

func (f fakeEvents) ShowReaders(_ context.Context, readers []ingest.EventReader) []ingest.EventReader {
	f.shown <- readers[0]
	return <-f.stronger
}

// newEventsRig is a server with events, and a client that may read them.
func newEventsRig(t *testing.T) (*rig, fakeEvents) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*patience)
	events := fakeEvents{make(chan ingest.EventReader, 100), make(chan []ingest.EventReader, 100)}
	r := &rig{t: t, ctx: ctx, hub: &fakeHub{links: make(chan *fakeLink, 1)}}
	r.server = New(Options{Hub: r.hub, Verify: r.hub.verify, Services: fakeServices{commands: make(chan device.NewCommand)}, Events: events, Name: "hub", Limits: peer.Limits{HandshakeTime: patience}})
	here, there := net.Pipe()
	r.server.ServeConn(there, "amqp")
	var err error
	r.conn, err = amqp.NewConn(ctx, here, nil)
	r.must(err)
	t.Cleanup(func() {
		r.conn.Close()
		if err := r.server.Shutdown(ctx); err != nil {
			t.Error(err)
		}
		cancel()
	})
	if got := r.signIn(r.session(), "hub", "sb://hub/hub"); got[0] != 200 {
		t.Fatalf("a token for the events: %d", got[0])
	}
	return r, events
}

// read attaches a reader of partition 0 with a filter, "" for none, and an epoch, -1 for none.
func (r *rig) read(filter string, epoch int64) (*amqp.Receiver, error) {
	o := &amqp.ReceiverOptions{}
	if filter != "" {
		o.Filters = []amqp.LinkFilter{amqp.NewSelectorFilter("amqp.annotation." + filter)}
	}
	if epoch >= 0 {
		o.Properties = map[string]any{"com.microsoft:epoch": epoch}
	}
	return r.session().NewReceiver(r.ctx, "hub/ConsumerGroups/g/Partitions/0", o)
}

func hasCondition(err error, want string) bool {
	var l *amqp.LinkError
	if errors.As(err, &l) {
		return l.RemoteErr != nil && string(l.RemoteErr.Condition) == want
	}
	var e *amqp.Error
	return errors.As(err, &e) && string(e.Condition) == want
}

func TestReadersAreGivenWhatTheyAskFor(t *testing.T) {
	r, events := newEventsRig(t)
	for filter, want := range map[string]int64{
		"": 10, "x-opt-offset > '-1'": 10, "x-opt-offset > '3'": 10, "x-opt-offset > '13'": 14, "x-opt-enqueued-time > '5'": 15,
		"x-opt-sequence-number > '-1'": 10, "x-opt-sequence-number >= '5'": 10, "x-opt-sequence-number >= '13'": 18, "x-opt-sequence-number > '13'": 19,
	} {
		events.stronger <- nil
		in, err := r.read(filter, -1)
		r.must(err)
		m, err := in.Receive(r.ctx, nil)
		r.must(err)
		if got := m.Annotations["x-opt-sequence-number"]; got != want-5 || m.Annotations["x-opt-offset"] != strconv.FormatInt(want, 10) {
			t.Errorf("%q begins with %v, want offset %d", filter, m.Annotations, want)
		}
		r.must(in.Close(r.ctx))
	}
	for _, filter := range []string{"x-opt-offset > '20'", "x-opt-sequence-number > '15'"} {
		if _, err := r.read(filter, -1); !hasCondition(err, "com.microsoft:argument-error") {
			t.Errorf("%q is past the end: %v", filter, err)
		}
	}
}

func TestAReaderIsEndedWhereverTheStrongerOneIs(t *testing.T) {
	r, events := newEventsRig(t)
	stronger := func(than ingest.EventReader) []ingest.EventReader {
		than.Epoch++
		return []ingest.EventReader{than}
	}
	// While the other nodes are asked, one of them tells of its own reader.
	refused := make(chan error, 1)
	go func() {
		_, err := r.read("", 3)
		refused <- err
	}()
	shown := next(t, events.shown)
	if shown.Group != "g" || shown.Partition != 0 || shown.Epoch != 3 {
		t.Errorf("shown %+v", shown)
	}
	r.server.MeetEventReaders(stronger(shown))
	events.stronger <- nil
	if err := next(t, refused); !hasCondition(err, "amqp:link:stolen") {
		t.Errorf("met while it was let in: %v", err)
	}
	// The others answer that they have one.
	go func() { events.stronger <- stronger(next(t, events.shown)) }()
	if _, err := r.read("", 3); !hasCondition(err, "amqp:link:stolen") {
		t.Errorf("outranked: %v", err)
	}
	// One comes later.
	events.stronger <- nil
	in, err := r.read("x-opt-offset > '18'", 3)
	r.must(err)
	_, err = in.Receive(r.ctx, nil)
	r.must(err)
	if all := r.server.EventReaders(); len(all) != 1 || all[0] != next(t, events.shown) {
		t.Errorf("readers %+v", all)
	}
	r.server.MeetEventReaders(stronger(r.server.EventReaders()[0]))
	if _, err := in.Receive(r.ctx, nil); !hasCondition(err, "amqp:link:stolen") {
		t.Errorf("outranked later: %v", err)
	}
	if all := r.server.EventReaders(); len(all) != 0 {
		t.Errorf("left are %+v", all)
	}
}

// The client for Go settles nothing, and gives credit again only for what is settled.
func TestAReaderThatNeverSettlesGetsMoreThanItsFirstCredit(t *testing.T) {
	r, events := newEventsRig(t)
	close(events.stronger)
	in, err := r.session().NewReceiver(r.ctx, "hub/ConsumerGroups/g/Partitions/0", &amqp.ReceiverOptions{Credit: 2})
	r.must(err)
	for range 10 {
		_, err := in.Receive(r.ctx, nil)
		r.must(err)
	}
}
