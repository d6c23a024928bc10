package sinks_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/sinktest"
)

// expire deletes the offsets of a group, as Kafka does after offsets.retention.minutes.
func expire(t *testing.T, env sinktest.Env, group string) {
	t.Helper()
	deleted, err := kadm.NewClient(client(t, env)).DeleteGroup(t.Context(), group)
	must(t, errors.Join(err, deleted.Err))
}

// deliverOnce runs a worker until it is idle, and checks which rows it has delivered.
func deliverOnce(t *testing.T, o sinks.WorkerOptions, want ...int) {
	t.Helper()
	m := &memory{}
	o.Sink = m
	w := sinktest.Start(t, o)
	defer w.Stop()

	sinktest.Eventually(t, func() error {
		if got := m.delivered(); len(got) < len(want) {
			return fmt.Errorf("the rows %v have arrived, want %v", got, want)
		}
		return nil
	})
	w.AwaitIdle(t)
	if got := m.delivered(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("the rows %v have arrived, want %v", got, want)
	}
}

func TestASinkContinuesAfterItsGroupHasExpired(t *testing.T) {
	onBothLogs(t, func(t *testing.T, log sinktest.Env) {
		for name, change := range map[string]func(*sinks.WorkerOptions){
			"sink":  func(*sinks.WorkerOptions) {},
			"route": func(o *sinks.WorkerOptions) { o.ID = "" },
		} {
			t.Run(name, func(t *testing.T) {
				env := log.ForHub(t, name)
				o := env.Options(nil)
				change(&o)
				env.Commit(t, numbered(0, 0, 2)...)
				deliverOnce(t, o, 0, 1)

				env.Commit(t, numbered(0, 2, 4)...)
				expire(t, env, o.Group)
				deliverOnce(t, o, 2, 3)

				committed, err := env.Log.GroupOffsets(t.Context(), o.Group, env.Topic)
				if err != nil || len(committed) != sinktest.Partitions {
					t.Errorf("the group has the offsets %v, %v; want one for each partition", committed, err)
				}
			})
		}
	})
}

func TestTheGroupOverridesTheCopyOfAPosition(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	o := env.Options(nil)
	env.Commit(t, numbered(0, 0, 3)...)
	deliverOnce(t, o, 0, 1, 2)

	// A Kafka tool moves the group, and so does a node of a release without copies.
	must(t, env.Log.CommitGroupOffsets(t.Context(), o.Group, eventlog.Positions{env.Topic: {0: 1}}))
	paused := env.Options(&memory{})
	paused.Paused = true
	w := sinktest.Start(t, paused)
	w.Await(t, "the lag", func(s sinks.Status) bool { return s.Lag == 2 })
	w.Stop()

	expire(t, env, o.Group)
	deliverOnce(t, o, 1, 2)
}

func TestANewSinkOrTopicIgnoresTheCopyOfAPosition(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	o := env.Options(nil)
	env.Commit(t, numbered(0, 0, 2)...)
	deliverOnce(t, o, 0, 1)

	expire(t, env, o.Group)
	o.ID = "" // as for a route, whose metadata does not name the topic
	deliverOnce(t, o, 0, 1)

	expire(t, env, o.Group)
	must(t, env.Log.DeleteTopics(t.Context(), env.Topic))
	env.ForHub(t, env.Hub).Commit(t, numbered(0, 2, 7)...)
	deliverOnce(t, o, 2, 3, 4, 5, 6)
}

// A node that is killed has no time for a last copy.
func TestARunningSinkCopiesItsPositionOnceAMinute(t *testing.T) {
	t.Parallel()
	env, began := sinktest.NewEnv(t), time.Now()
	var passed atomic.Int64
	o := env.Options(&memory{})
	o.Mine = func(p int32) bool { return p == 0 }
	o.Now = func() time.Time { return began.Add(time.Duration(passed.Load())) }
	topic, err := env.Log.Topic(t.Context(), env.Topic)
	must(t, err)
	must(t, env.Log.EnsureTopics(t.Context(), eventlog.SinkFilesTopic(env.Hub)))

	// Each record of the topic is one copy, so its offset counts the earlier copies.
	awaitCopy := func(number, offset int64) {
		t.Helper()
		key := fmt.Appendf(nil, "position.hub.sink.test.hub-sink.%x.0", topic.ID)
		want := fmt.Sprintf(`{"version":1,"offset":%d,"metadata":"sink/2 %x hub-sink 0 `, offset, topic.ID)
		sinktest.Eventually(t, func() error {
			r, found, err := env.Log.LastByKey(t.Context(), "hub.sink-files", 0, key)
			if !found || r.Offset != number || !strings.HasPrefix(string(r.Value), want) {
				return fmt.Errorf("the last copy is %+v, %w; want %s at offset %d", r, err, want, number)
			}
			return nil
		})
	}
	awaitGroup := func(offset int64) {
		t.Helper()
		sinktest.Eventually(t, func() error {
			committed, err := env.Log.GroupOffsets(t.Context(), o.Group, env.Topic)
			if at, ok := committed[0]; !ok || at != offset {
				return fmt.Errorf("the group has %v, %w; want the offset %d", committed, err, offset)
			}
			return nil
		})
	}

	sinktest.Start(t, o)
	awaitCopy(0, 0)
	for n := range 2 {
		env.Commit(t, numbered(0, n, n+1)...) // a row and a marker
		awaitGroup(int64(2*n + 2))
	}
	passed.Store(int64(time.Minute))
	awaitCopy(1, 4)

	// An idle sink writes both again, so that neither stays lost or outdated.
	expire(t, env, o.Group)
	passed.Add(int64(time.Hour))
	awaitGroup(4)
	awaitCopy(2, 4)
}

func TestASinkWaitsAtACopyOfANewerVersion(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	topic, err := env.Log.Topic(t.Context(), env.Topic)
	must(t, err)
	must(t, env.Log.EnsureTopics(t.Context(), eventlog.SinkFilesTopic(env.Hub)))

	copies, key := env, fmt.Appendf(nil, "position.hub.sink.test.hub-sink.%x.0", topic.ID)
	copies.Topic = "hub.sink-files"
	copies.Commit(t, sinks.Record{Key: key, Value: []byte(`{"version":2}`)})
	sinktest.Eventually(t, func() error {
		_, _, found, err := env.Log.LastCommitted(t.Context(), copies.Topic, 0, key)
		if !found {
			return errors.Join(errors.New("the copy is not readable yet"), err)
		}
		return nil
	})

	w := sinktest.Start(t, env.Options(&memory{}))
	w.Await(t, "the remedy", func(s sinks.Status) bool { return strings.Contains(s.Cause, "upgrade this node") })
}
