package supervisor

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestAStartNeedsOnlyTheLogAfterTheFloor(t *testing.T) {
	withEachLog(t, func(r *rig) {
		a := r.start("a", true)
		a.retain("kept=1", "deleted=1", "changed=1")
		a.retain("deleted=")
		a.kill()
		b := r.start("b", false)
		b.publish(true, "changed=2")
		r.must(r.log.DeleteRecords(r.Context(), logTopic, 0, b.Floor()))
		b.kill()
		if a.Floor() < 4 {
			r.Errorf("the floor is %d after four saved messages", a.Floor())
		}
		r.start("c", false).wantRetained("changed=2", "kept=1")
	})
}

func TestANewLeaderSavesWhatTheOldLeaderHasNot(t *testing.T) {
	withEachLog(t, func(r *rig) {
		a, b := r.start("a", true), r.start("b", false)
		b.retain("x=1")
		a.leads.Store(false)
		a.publish(true, "y=1")
		b.leads.Store(true)
		a.retain("z=1")
		a.leads.Store(true) // two leaders fence each other
		for _, value := range []string{"2", "3", "4"} {
			a.retain("x=" + value)
		}
		a.kill()
		b.halt()
		r.must(r.log.DeleteRecords(r.Context(), logTopic, 0, b.Floor()))
		r.start("c", false).wantRetained("x=4", "y=1", "z=1")
	})
}

func TestAnIdleBrokerWritesNothing(t *testing.T) {
	withEachLog(t, func(r *rig) {
		limits := state.Limits{RetainedBytes: 1 << 20, SessionBytes: 2 << 20}
		a := r.start("a", true, func(o *Options) { o.Limits = limits })
		a.retain("x=1")
		r.eventually("the limits, and a saved state", func() (ok bool) {
			r.ahead.Add(int64(positionEvery))
			a.Router().View(func(st *state.State) { ok = st.Limits() == limits && st.Unsaved() == 0 })
			return ok && a.Floor() == r.end(logTopic)
		})
		a.ticks() // Kafka ends a transaction after it has answered
		log, saved := r.end(logTopic), r.end(stateTopic)
		r.ahead.Add(int64(time.Hour))
		a.ticks()
		a.halt()
		r.start("b", true, func(o *Options) { o.Limits = limits }).ready().ticks()
		if r.end(logTopic) != log || r.end(stateTopic) != saved {
			r.Errorf("the topics have grown from %d and %d to %d and %d", log, saved, r.end(logTopic), r.end(stateTopic))
		}
	})
}

func TestThePositionIsSavedAfterManyRecordsOrOnRequest(t *testing.T) {
	withEachLog(t, func(r *rig) {
		a := r.start("a", true, func(o *Options) { o.LogTopic.RetentionBytes = 4 << 20 })
		a.publish(false, "x=1", "x=2", "x=3", "x=4")
		r.eventually("the saved position", func() bool { return a.Floor() == 4 })
		a.publish(false, "x=5")
		a.ticks()
		if a.Floor() != 4 {
			r.Errorf("one message has moved the floor to %d", a.Floor())
		}
		a.SaveSoon()
		r.eventually("a save for the retention", func() bool { return a.Floor() == 5 })
	})
}

func TestOnlyTheLeaderGivesUpWhatRetentionHasRemoved(t *testing.T) {
	withEachLog(t, func(r *rig) {
		a := r.start("a", true)
		a.retain("saved=1")
		a.kill()
		b := r.start("b", false)
		b.publish(true, "lost=1")
		start := r.end(logTopic)
		b.publish(true, "later=1")
		b.wantRetained("later=1", "lost=1", "saved=1")
		r.must(r.log.DeleteRecords(r.Context(), logTopic, 0, start))

		c := r.start("c", false)
		r.eventually("the wait for a leader", func() bool { return strings.Contains(c.NotReady().Error(), errNeedsLeader.Error()) })
		c.leads.Store(true)
		c.wantRetained("later=1", "saved=1")
		b.wantRetained("later=1", "saved=1") // all nodes must agree
	})
}

func TestTheBrokerOutlastsItsTopics(t *testing.T) {
	withEachLog(t, func(r *rig) {
		a, b := r.start("a", true), r.start("b", false)
		replace := func(topic string) {
			r.Helper()
			oldA, oldB := a.ready().Router(), b.ready().Router()
			r.must(r.log.DeleteTopics(r.Context(), topic))
			r.eventually("new routers", func() bool { return a.Router() != oldA && b.Router() != oldB })
		}
		a.retain("x=1")
		replace(logTopic)
		b.retain("y=1")
		a.wantRetained("x=1", "y=1")
		replace(stateTopic)
		a.retain("z=1")
		b.wantRetained("z=1")
	})
}

func TestClientsLearnWhyTheBrokerDoesNotStart(t *testing.T) {
	withEachLog(t, func(r *rig) {
		var upgraded atomic.Bool
		a := r.start("a", true, func(o *Options) {
			o.Claim = func(context.Context) error {
				if !upgraded.Load() {
					return errors.New("upgrade node b")
				}
				return nil
			}
		})
		wantProblem := func(text string) {
			r.Helper()
			r.eventually("the problem "+text, func() bool { p := a.Problem(); return p != nil && strings.Contains(p.Err.Error(), text) })
		}
		r.ahead.Add(int64(problemDelay))
		wantProblem("upgrade node b")
		ended, cancel := context.WithCancel(r.Context())
		cancel()
		if _, err := a.Connect(ended, bus.Hello{}, nil); !errors.Is(err, device.ErrUnavailable) || !strings.Contains(err.Error(), "upgrade node b") {
			r.Errorf("Connect returns %v", err)
		}
		r.must(r.log.EnsureTopics(r.Context(), eventlog.TopicSpec{Name: stateTopic, Partitions: 1}))
		upgraded.Store(true)
		wantProblem("set its cleanup.policy to compact")
		r.must(r.log.DeleteTopics(r.Context(), stateTopic))
		if p := a.ready().Problem(); p != nil {
			r.Errorf("a running broker has the problem %v", p.Err)
		}
	})
}

func TestAnUnknownProcessIsAliveForAShortTime(t *testing.T) {
	now, running := time.Unix(0, 0), ""
	p := &processes{own: "a", runs: func(process string) bool { return process == running }, now: func() time.Time { return now }, missing: map[string]time.Time{}}
	want := func(router string, alive bool) {
		t.Helper()
		if p.alive(router) != alive {
			t.Errorf("after %d s, %s must be alive: %v", now.Unix(), router, alive)
		}
	}
	want(p.newRouter(), false)
	want("b#1#x", true)
	now = now.Add(unknownTime)
	want("b#1#x", false)
	running = "b#1"
	want("b#1#x", true)
	running = ""
	want("b#1#x", true)
	p.alone = true
	want("c#x", false)
}

func TestTheMarkIsStoredAsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/formats/mqtt-log.md")
	if err != nil {
		t.Fatal(err)
	}
	m := mark{Log: "000102030405060708090a0b0c0d0e0f", Epoch: "MZXW6YTBOI2DKNRXHA4TAMJSGM", Position: 42}
	value := m.encode()
	if value[0] != 1 || !strings.Contains(string(page), "```json\n"+string(value[1:])+"\n```") {
		t.Errorf("the page lacks %q", value)
	}
	if got, err := decodeMark(value); got != m || err != nil {
		t.Errorf("decoded %+v, %v", got, err)
	}
	value[0]++
	if _, err := decodeMark(value); err == nil {
		t.Error("a mark of a newer version was accepted")
	}
}
