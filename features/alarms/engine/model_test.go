package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/model"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// player plays a history of the model on real engines, and notes when each step has really happened.
type player struct {
	*rig
	random  *rand.Rand
	node    node
	history model.History

	// heldAt, if not 0, is the time at which the engines' clock stands still. The admin API needs a moment
	// to store a rule, and a busy test machine must not make that moment longer than the engine expects.
	heldAt atomic.Int64
	// The next commit with events fails before or after it is written, or no commit works any more.
	failBefore, failAfter, dead atomic.Bool
	killed                      bool
}

func (p *player) clock() model.Millis {
	now := model.MillisOf(p.now())
	if held := p.heldAt.Load(); held != 0 {
		return model.Millis(held)
	}
	return now
}

func (p *player) waitUntil(at model.Millis) {
	p.eventually("the time of a step", func() bool { return p.clock() >= at })
}

func (p *player) startEngine() {
	failOnce := func(armed *atomic.Bool) func([]alarm.Event) error {
		return func(events []alarm.Event) error {
			if p.dead.Load() || len(events) > 0 && armed.Swap(false) {
				return errCrash
			}
			return nil
		}
	}
	p.dead.Store(false)
	p.node = p.start(func(o *Options) {
		o.Now = func() time.Time { return p.clock().Time() }
		o.Faults.BeforeCommit, o.Faults.AfterCommit = failOnce(&p.failBefore), failOnce(&p.failAfter)
	})
}

// kill ends the engine without a last commit.
func (p *player) kill() {
	p.dead.Store(true)
	p.node.stop()
	p.node.Engine = nil
}

// ensureEngine starts a new engine after a kill, and waits until the engine knows all rules.
func (p *player) ensureEngine() {
	if p.node.Engine == nil {
		p.startEngine()
	}
	p.sync(p.node)
}

func (p *player) disturb() {
	switch n := p.random.IntN(50); {
	case p.node.Engine == nil && n < 8:
		p.startEngine()
	case p.node.Engine == nil || n > 3:
		return
	case n == 0:
		p.failBefore.Store(true)
	case n == 1:
		p.failAfter.Store(true)
	default:
		p.kill()
	}
	p.killed = true
}

// take takes a step that was planned for another time.
func (p *player) take(s model.Step) {
	if s.Kind == model.Apply {
		p.applyVersion(s)
		return
	}
	var record *eventlog.Record
	switch s.Kind {
	case model.CreateDevice:
		create, err := (&device.Change{Wanted: device.Identity{DeviceID: s.Device}}).AppendBinary(nil)
		p.must(err)
		record = deviceRecord(device.KindIdentity, s.Device, string(create), device.HeaderRefusalList, "s")
	case model.DeleteDevice:
		record = deviceRecord(device.KindDelete, s.Device, "")
	default:
		if s.Message.Time != 0 {
			s.Message.Time += p.clock() - s.At
		}
		record = deviceRecord(device.KindTelemetry, s.Device, string(s.Message.JSON()))
	}
	p.append(record)
	p.must(p.log.ScanRange(p.Context(), deviceLog, record.Partition, record.Offset, record.Offset+1, func(stamped *eventlog.Record) error {
		s.At = model.MillisOf(stamped.Timestamp)
		return nil
	}))
	p.history.Steps = append(p.history.Steps, s)
	p.waitUntil(s.At + 1) // records of different partitions have no order within a millisecond
}

func (p *player) applyVersion(s model.Step) {
	// A version that is replaced before an engine has seen it never takes effect.
	if slices.ContainsFunc(p.List(), func(r alarm.Stored) bool { return r.Name == s.Rule.Name }) {
		p.ensureEngine()
	}
	s.At = p.clock()
	p.heldAt.Store(int64(s.At))
	p.applyAt(s.Rule.Written(), s.At.Time())
	p.heldAt.Store(0)
	p.history.Steps = append(p.history.Steps, s)
	p.waitUntil(s.At + 1)
}

// diff compares what the engines have committed so far with the model.
func (p *player) diff() string {
	p.history.End = p.clock() // the jump of the clock is an outage, which postpones the timers that clear alarms
	page, err := p.node.List(p.Context(), tracker.Filter{})
	if err != nil {
		return err.Error()
	}
	events := p.events()
	p.history.Outages = p.outages()
	// Only the engine knows when an outage has ended, so a silence alarm may be late after a kill, but
	// not early, and not missing at the end.
	end := p.history.End
	p.history.Excused = func(r *model.Rule, key string, _, now model.Millis) bool {
		return p.killed && now < end && !model.Raised(events, r.Name, key, now)
	}
	return model.Run(&p.history).Diff(model.Describe(events, page.Alarms), &p.history)
}

// outages returns the outages that the engines have stored. They excuse no silence.
func (p *player) outages() (all []model.Outage) {
	var stored struct {
		Outages []struct{ From, To windows.Tick }
	}
	topic := p.node.state.Name
	ranges, err := p.log.Offsets(p.Context(), topic)
	p.must(err)
	p.must(p.log.ReadRange(p.Context(), topic, 0, ranges[0].Start, ranges[0].High, func(r *eventlog.Record) error {
		if r.Key[0] != 'r' || len(r.Value) == 0 {
			return nil
		}
		return json.Unmarshal(r.Value[1:], &stored)
	}))
	for _, o := range stored.Outages {
		from, to := model.Millis(max(o.From, 0)/windows.Millisecond), model.Millis(o.To/windows.Millisecond)
		all = append(all, model.Outage{From: from, To: to, Watermark: p.history.End})
	}
	return all
}

// playSeed returns how the engines' outcome of a random history differs from the model's.
func playSeed(t *testing.T, seed int) (diff string) {
	p := &player{rig: newRigOf(t, true, int32(1+seed*3%8)), random: rand.New(rand.NewPCG(uint64(seed), 2))}
	plan := model.Generate(p.random, model.Scale{
		Start: p.clock(), Unit: 1, Steps: 120, Gaps: []model.Millis{0, 0, 0, 5, 20, 80},
		For: []model.Millis{0, 0, 30, 300}, Silent: []model.Millis{model.Second}, Disorders: []model.Millis{20, 100, 400},
		Lags: []model.Millis{0, 0, 500, model.Hour, -500, -model.Hour},
	})
	p.history.Unit = 1
	p.startEngine()
	for i, s := range plan.Steps {
		if i > 0 {
			p.waitUntil(p.clock() + s.At - plan.Steps[i-1].At)
		}
		if p.take(s); i == 2 { // the start of an engine is an outage, too
			p.ensureEngine()
		} else if i > 2 && seed%4 > 0 {
			p.disturb()
		}
	}
	p.ensureEngine()

	// A jump of the clock is an outage, so it ends the remaining timers only when all keys are silent.
	p.history.End = p.clock() + 12*model.Second
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for diff = "timed out"; diff != "" && pause.For(ctx, 50*time.Millisecond); {
		if p.clock() >= p.history.End {
			diff = p.diff()
		} else if p.silenceIsOver() {
			p.ahead.Add(int64(15 * time.Second))
		}
	}
	return diff
}

// silenceIsOver reports whether all alarms about silence that the model expects at the end are active.
func (p *player) silenceIsOver() bool {
	for _, r := range p.List() {
		if r.Silent == "" {
			continue
		}
		page, err := p.node.List(p.Context(), tracker.Filter{Rule: r.Name})
		p.history.Excused = nil
		if err != nil || page.Total < model.Run(&p.history).Active(r.Name) {
			return false
		}
	}
	return true
}

func TestTheEngineAgreesWithTheModel(t *testing.T) {
	slow(t)
	t.Parallel()
	seeds := 4
	if soak.On() {
		seeds = 40
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			if diff := playSeed(t, seed); diff != "" {
				t.Error(diff)
			}
		})
	}
}
