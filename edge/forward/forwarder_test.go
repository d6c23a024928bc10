package forward

import (
	"context"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/pause"
)

var seeds = flag.Int("seeds", 2, "how many random histories TestEveryMessageIsDeliveredOnceOrCounted tries")

func TestEveryMessageIsDeliveredOnceOrCounted(t *testing.T) {
	n := *seeds
	if !soak.On() {
		n = 1
	}
	for seed := range n {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		r := newRig(t, 64<<10)
		for range 120 {
			switch op := random.IntN(12); {
			case op < 4:
				r.store([]int{0, 5, 10}[random.IntN(3)], 1+random.IntN(90), time.Duration(random.IntN(3))*time.Minute, "")
			case op < 7:
				r.hub.deaf, r.hub.mute = random.IntN(3) == 0, random.IntN(3) == 0
				r.turn(true)
			case op == 7:
				r.turn(false)
				r.tidy(t.Context())
			case op == 8:
				before := r.Status().Dropped
				r.restart()
				for reason, n := range before {
					if now := r.Status().Dropped[reason]; now != n {
						t.Fatalf("seed %d: %d messages were dropped as %s, but %d after a crash", seed, n, reason, now)
					}
				}
			case op == 9:
				r.sweepNow()
			default:
				r.machine.pass(25 * time.Second)
			}
		}
		s, got := r.drain(), r.hub.messages()
		if int64(len(got)) != s.Delivered || s.Dropped[ReasonExpired] == 0 || s.Dropped[ReasonStoreFull] == 0 {
			t.Errorf("seed %d: the hub has %d messages, and the status is %+v", seed, len(got), s)
		}
		next := map[int]int64{}
		for i := range got {
			priority, serial := parseBody(&got[i])
			if serial < next[priority] {
				t.Fatalf("seed %d: message %d of priority %d came after message %d", seed, serial, priority, next[priority]-1)
			}
			next[priority] = serial + 1
		}
		for i, b := range r.hub.batches[1:] {
			if b.Previous != r.hub.batches[i].ID {
				t.Errorf("seed %d: batch %d does not name its predecessor", seed, i+1)
			}
		}
		if r.tidy(t.Context()); r.onDisk() != 0 {
			t.Errorf("seed %d: %d records are left on disk", seed, r.onDisk())
		}
	}
}

func TestAFullStoreDropsTheOldestOfTheLowestPriority(t *testing.T) {
	r := newRig(t, 1<<20)
	r.options.DeployedBytes = func() int64 { return 64 << 10 }
	r.restart()
	r.store(10, 100, 0, "")
	r.store(5, 200, 0, "")
	r.store(0, 150, 0, "")
	if r.turn(false); r.Status().Bytes > 64<<10 || r.Status().Bytes < 62<<10 {
		t.Errorf("the store has %+v", r.Status())
	}
	s := r.drain()
	var got, want []int64
	for _, m := range r.hub.messages() {
		_, serial := parseBody(&m)
		got = append(got, serial)
	}
	for serial := int64(300); serial < 450; serial++ {
		want = append(want, serial)
	}
	for serial := s.Dropped[ReasonStoreFull]; serial < 300; serial++ {
		want = append(want, serial)
	}
	if !slices.Equal(got, want) || s.Dropped[ReasonStoreFull] <= 100 {
		t.Errorf("the hub got %v, and the status is %+v", got, s)
	}
}

func TestAnUnansweredBatchIsNeitherDroppedNorKeepsDroppedMessagesOnDisk(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		r := newRig(t, 64<<10)
		r.store(10, 10, time.Minute, "")
		r.hub.deaf = true
		r.turn(true)
		r.machine.pass(time.Hour)
		r.store(10, 1000, 0, "")
		r.sweepNow()
		if r.tidy(t.Context()); r.onDisk() != r.Status().Messages-10 {
			t.Errorf("the topics have %d records, and the status is %+v", r.onDisk(), r.Status())
		}
		if damaged {
			check(t, os.WriteFile(r.batchPath(), []byte("x"), 0o600))
		}
		r.restart()
		s := r.drain()
		if _, first := parseBody(&r.hub.messages()[0]); (first > 0) != damaged || (s.Dropped[ReasonDamaged] == 10) != damaged || s.Dropped[ReasonExpired] != 0 {
			t.Errorf("damaged %v: the hub's first message is %d, and the status is %+v", damaged, first, s)
		}
		r.tidy(t.Context())
		if _, err := os.Stat(r.batchPath()); !os.IsNotExist(err) {
			t.Errorf("the copy of the batch was not removed: %v", err)
		}
	}
}

func TestARepeatLeavesOutTheSameExpiredMessagesAndKeepsItsTimes(t *testing.T) {
	r := newRig(t, 0)
	r.machine.wall, r.machine.stamp = time.Unix(100, 0), time.Unix(100, 0)
	check(t, os.Remove(filepath.Join(r.options.Dir, "clock")))
	r.restart()
	r.store(3, 1, time.Hour, "")
	r.store(3, 2, time.Minute, "")
	r.store(3, 1, 0, "%24.ctime=2001-01-01T00%3A00%3A00Z")
	r.store(3, 1, 0, "iothub-creation-time-utc=2002")
	r.machine.pass(2 * time.Minute)
	r.store(3, 1, time.Minute, "a=b")
	r.machine.wall = today
	r.hub.deaf = true
	r.turn(true)
	r.machine.reboot(today.Add(time.Hour))
	r.restart()
	r.machine.pass(2 * time.Hour)
	if s := r.drain(); s.Dropped[ReasonExpired] != 2 {
		t.Errorf("the status is %+v", s)
	}
	var got []string
	for _, m := range r.hub.messages() {
		created, _ := device.Bag(m.Bag).Property("$.ctime")
		got = append(got, created)
	}
	if want := []string{"2026-03-01T11:58:00.0000000Z", "2001-01-01T00:00:00Z", "2002", "2026-03-01T12:00:00.0000000Z"}; !slices.Equal(got, want) {
		t.Errorf("the creation times are %q; want %q", got, want)
	}
}

func TestAStateFromAnotherMomentLosesNothing(t *testing.T) {
	r := newRig(t, 0)
	path := filepath.Join(r.options.Dir, "state")
	r.store(0, 5, 0, "")
	r.hub.mute = true
	r.turn(true)
	older, err := os.ReadFile(path)
	check(t, err)
	r.drain()
	r.tidy(t.Context())
	for name, spoil := range map[string]func(){
		"older":   func() { check(t, os.WriteFile(path, older, 0o600)) },
		"damaged": func() { check(t, os.WriteFile(path, []byte(strings.Repeat("x", 2*slotBytes)), 0o600)) },
		"newer": func() {
			r.queues[0].Next, r.queues[0].End = 1000, 1000
			check(t, r.file.save(&r.state))
		},
	} {
		before := len(r.hub.messages())
		r.store(0, 7, 0, "")
		spoil()
		r.restart()
		total := r.accepted
		r.accepted = r.Status().Delivered + 7 // the counts are those of the other moment
		r.drain()
		r.tidy(t.Context())
		if r.accepted = total; len(r.hub.messages()) != before+7 {
			t.Errorf("%s: the hub got %d of 7 messages", name, len(r.hub.messages())-before)
		}
	}
}

func TestATrickleOfUrgentMessagesDoesNotStarveABacklog(t *testing.T) {
	r := newRig(t, 0)
	r.store(10, 5000, 0, "")
	for range 10 {
		r.store(0, 1, 0, "")
		r.turn(true)
	}
	var got []int
	for _, b := range r.hub.batches {
		priority, _ := parseBody(&b.Messages[0])
		got = append(got, priority)
	}
	if want := []int{0, 0, 0, 0, 10, 0, 0, 0, 0, 10}; !slices.Equal(got, want) {
		t.Errorf("the batches had the priorities %v; want %v", got, want)
	}
}

func TestRunForwardsExpiresAndThenRests(t *testing.T) {
	r := newRig(t, 0)
	r.store(1, 3, time.Minute, "")
	r.store(Priorities, 2, 0, "")
	r.machine.pass(time.Hour)
	online := make(chan struct{})
	r.options.SweepAfter, r.options.TidyAfter = time.Millisecond, time.Millisecond
	r.options.Await = func(ctx context.Context) (Link, error) {
		select {
		case <-online:
			return r.hub, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	r.restart()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	ended := make(chan error)
	go func() { ended <- r.Run(ctx) }()
	await := func(holds func(Status) bool) {
		if err := pause.Until(ctx, func() (bool, <-chan struct{}) {
			changed := r.Changed()
			return holds(r.Status()), changed
		}); err != nil {
			t.Errorf("the status stays at %+v", r.Status())
		}
	}
	await(func(s Status) bool { return s.Dropped[ReasonExpired] == 3 && s.Dropped[ReasonNoRoute] == 2 })
	r.hub.deaf = true
	close(online)
	r.store(2, 4, 0, "")
	await(func(s Status) bool { return s.Error == "the link is cut" && s.Messages == 4 })
	r.hub.mu.Lock()
	r.hub.deaf = false
	r.hub.mu.Unlock()
	await(func(s Status) bool { return s.Delivered == 4 && s.Error == "" })
	for r.onDisk() > 0 && pause.For(ctx, 5*time.Millisecond) {
	}
	cancel()
	check(t, <-ended)
	if _, planned := r.sendAt(); planned || !r.tidyAt.IsZero() || r.onDisk() > 0 {
		t.Errorf("the forwarder does not rest: it has %d records on disk, and plans to delete at %v", r.onDisk(), r.tidyAt)
	}
}

func TestBatchesTakeAboutASecond(t *testing.T) {
	for _, link := range []struct {
		bytesPerSecond float64
		roundTrip      time.Duration
	}{{2 << 10, 100 * time.Millisecond}, {16 << 10, 50 * time.Millisecond}, {50 << 10, 2 * time.Second}, {100 << 10, 0}} {
		p := newPacer()
		var transfer time.Duration
		for range 30 {
			payload := p.limit() / 3
			p.fits(p.limit(), payload)
			transfer = time.Duration(float64(payload) / link.bytesPerSecond * float64(time.Second))
			p.observe(payload, true, transfer+link.roundTrip)
		}
		if transfer < 500*time.Millisecond || transfer > 1500*time.Millisecond {
			t.Errorf("%+v: a batch takes %v", link, transfer)
		}
	}
	p := newPacer()
	for range 30 {
		p.observe(p.limit(), true, time.Millisecond)
	}
	if p.limit() != maxBatch {
		t.Errorf("on a fast link, a batch has %d bytes", p.limit())
	}
}

func TestInputTopicsNameTheirInputs(t *testing.T) {
	topic := InputTopic("gw", "my_module", "in.1 %ü")
	if module, input, ok := ParseInputTopic("gw", topic); topic != "gw.edge-store.input.my_5Fmodule.in_2E1_20_25_C3_BC" || module != "my_module" || input != "in.1 %ü" || !ok {
		t.Errorf("%s is input %q of %q: %v", topic, input, module, ok)
	}
	for _, other := range []string{UpstreamTopic("gw", 0), "gw.edge-store.input.a", "gw.edge-store.input.a.b_", "gw.edge-store.input.a.b.c", "a.b"} {
		if _, _, ok := ParseInputTopic("gw", other); ok {
			t.Errorf("%s passes for an input", other)
		}
	}
}

func TestMessagesThatTheHubRefusesCountAsDropped(t *testing.T) {
	r := newRig(t, 64<<10)
	r.hub.refuses = true
	r.store(0, 3, 0, "")
	if s := r.drain(); s.Delivered != 0 || s.Dropped[ReasonRefused] != 3 {
		t.Errorf("the status is %+v, want 3 refused messages", s)
	}
}
