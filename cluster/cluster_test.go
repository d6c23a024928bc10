package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
)

func TestStartNamesEachMissingOption(t *testing.T) {
	_, err := Start(Options{IdleTimeout: -1})
	for _, want := range []string{"Partitions", "DeviceProps", "negative"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v does not speak of %s", err, want)
		}
	}
}

func TestFirstMessageActivatesAndLaterOnesFindTheSameActor(t *testing.T) {
	f := newFixture(t, nil)
	for i := range 100 {
		if err := f.Send("dev", i); err != nil {
			t.Fatal(err)
		}
	}
	seen := f.mustAsk("dev", do(func(ctx actor.Context, d *testDevice) { ctx.Respond(slices.Clone(d.seen)) })).([]int)
	if len(seen) != 100 || !slices.IsSorted(seen) {
		t.Errorf("messages arrived as %v", seen)
	}
	if n := f.starts("dev"); n != 1 {
		t.Errorf("%d activations, want 1", n)
	}
}

func TestDeviceWithoutPartitionIsRefused(t *testing.T) {
	f := newFixture(t, nil)
	if _, err := f.ask("", "x"); !errors.Is(err, ErrNoPartition) {
		t.Errorf("error %v", err)
	}
}

func TestRetiringAPartitionEndsItsActorsAlone(t *testing.T) {
	f := newFixture(t, nil)
	for _, id := range []string{"a", "b", "cc"} { // a device's partition is the length of its id, less one
		if _, err := f.ask(id, "hello"); err != nil {
			t.Fatal(err)
		}
	}
	f.Retire(0)
	for _, id := range []string{"a", "b", "cc"} {
		if _, err := f.ask(id, "hello"); err != nil {
			t.Fatal(err)
		}
	}
	for id, want := range map[string]int64{"a": 2, "b": 2, "cc": 1} {
		if got := f.starts(id); got != want {
			t.Errorf("%s was activated %d times, want %d", id, got, want)
		}
	}
}

func TestRequestEndsWithItsContext(t *testing.T) {
	f := newFixture(t, func(o *Options) { o.RequestTimeout = time.Millisecond })
	mute := do(func(actor.Context, *testDevice) {})
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := f.Request(ctx, "dev", mute); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
	if _, err := f.Request(context.Background(), "dev", mute); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("without a deadline: error %v", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	// A request that times out at once activates no actor.
	if a := f.active["dev"]; a != nil && len(a.waiting) != 0 {
		t.Errorf("%d replies left behind", len(a.waiting))
	}
}

func TestAnswerThatIsAnErrorIsTheError(t *testing.T) {
	f := newFixture(t, nil)
	mine := errors.New("mine")
	if _, err := f.ask("dev", do(func(ctx actor.Context, _ *testDevice) { ctx.Respond(mine) })); !errors.Is(err, mine) {
		t.Errorf("error %v", err)
	}
}

// full is a mailbox that has no room for messages, only for the library's own.
type full struct {
	actor.Mailbox
	f *fixture
}

type noRoom struct{}

func (noRoom) Error() string { return "no room" }

func (noRoom) Busy() bool { return true }

func (m full) PostUserMessage(msg any) {
	_, inner, sender := actor.UnwrapEnvelope(msg)
	if _, ok := inner.(*actor.PoisonPill); ok {
		m.Mailbox.PostUserMessage(msg)
	} else if sender != nil {
		m.f.system.Root.Send(sender, noRoom{})
	}
}

func TestFullMailboxIsBusyForRequestAndSend(t *testing.T) {
	var f *fixture
	f = newFixture(t, func(o *Options) {
		props := o.DeviceProps
		o.DeviceProps = func(id string) *actor.Props {
			return props(id).Configure(actor.WithMailbox(func() actor.Mailbox {
				return full{actor.Unbounded()(), f}
			}))
		}
	})
	if _, err := f.ask("dev", "x"); !errors.Is(err, ErrBusy) {
		t.Errorf("request: error %v", err)
	}
	err := f.Send("dev", "x")
	if !errors.Is(err, ErrBusy) {
		t.Errorf("send: error %v", err)
	}
	var b interface{ Busy() bool }
	if !errors.As(err, &b) || !b.Busy() {
		t.Error("busy can't be recognised without importing this package")
	}
}

func TestStopLetsActorsFinishAndRefusesWhatComesLater(t *testing.T) {
	f := newFixture(t, nil)
	gate, reached := make(chan struct{}), make(chan struct{})
	got := make(chan any, 1)
	go func() {
		answer, _ := f.ask("dev", do(func(ctx actor.Context, _ *testDevice) { close(reached); <-gate; ctx.Respond("done") }))
		got <- answer
	}()
	<-reached
	stopped := make(chan error, 1)
	go func() { stopped <- f.Stop(context.Background()) }()
	<-f.quit
	if err := f.Send("dev", 1); !errors.Is(err, ErrStopped) {
		t.Errorf("error %v", err)
	}
	close(gate)
	if answer := <-got; answer != "done" {
		t.Errorf("answer %v", answer)
	}
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}

func TestStopGivesUpOnAnActorThatHangs(t *testing.T) {
	f := newFixture(t, nil)
	gate, reached := make(chan struct{}), make(chan struct{})
	got := make(chan error, 1)
	go func() {
		_, err := f.ask("dev", do(func(actor.Context, *testDevice) { close(reached); <-gate }))
		got <- err
	}()
	<-reached
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := f.Stop(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
	if err := <-got; !errors.Is(err, ErrStopped) {
		t.Errorf("request: error %v", err)
	}
	close(gate)
	f.awaitStopped("dev")
}

func TestMetricsRegisterOnceAndFollowTheLint(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	newFixture(t, func(o *Options) { o.Registerer = r })
	problems, err := testutil.GatherAndLint(r)
	if err != nil || len(problems) > 0 {
		t.Errorf("%v, %v", problems, err)
	}
	_, err = Start(Options{Registerer: r,
		Partitions:  func(string) int32 { return 0 },
		DeviceProps: func(string) *actor.Props { return nil }})
	if err == nil {
		t.Error("the same registerer was taken twice")
	}
}

func BenchmarkRequest(b *testing.B) {
	c, err := Start(Options{
		Partitions: func(string) int32 { return 0 },
		DeviceProps: func(string) *actor.Props {
			return actor.PropsFromFunc(func(ctx actor.Context) {
				if s, ok := ctx.Message().(string); ok {
					ctx.Respond(s)
				}
			})
		},
	})
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = c.Stop(context.Background()) }()
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, err := c.Request(context.Background(), "dev", "x"); err != nil {
				b.Fatal(err)
			}
		}
	})
}
