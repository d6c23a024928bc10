package engine

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/engine/input"
	"github.com/gemello/gemello/persistence/eventlog"
)

func warm() alarm.Rule { return alarm.Rule{Name: "warm", Topic: "rows", Key: "site", When: "t > 30"} }

func TestATimerFiresWithoutAnotherMessage(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		r.apply(alarm.Rule{Name: "hot", When: "t > 30", For: "1s"})
		r.start()
		r.send("a", 31)
		var sent time.Time
		r.must(r.log.ScanRange(r.Context(), deviceLog, eventlog.Partition([]byte("a"), partitions), 0, 1, func(record *eventlog.Record) error {
			sent = record.Timestamp
			return nil
		}))
		r.ahead.Store(int64(time.Second))
		if e := r.wantEvents("hot a raised")[0]; !e.Time.Equal(sent.Add(time.Second)) {
			r.Errorf("a message of %v raised the alarm at %v", sent, e.Time)
		}
	})
}

func TestACatchUpMergesPartitionsAndFiresNoTimerEarly(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		r.createTopic(eventlog.TopicSpec{Name: "rows", Partitions: partitions})
		rule := warm()
		rule.For = "10s"
		r.ahead.Store(int64(-time.Hour))
		r.apply(rule)
		began := r.now()
		r.ahead.Store(0)
		// One site is warm in every other row, and its rows are spread over all partitions. Only the last spell is long.
		const count = 6000
		var rows []*eventlog.Record
		for i := range count {
			rows = append(rows, &eventlog.Record{
				Topic: "rows", Key: fmt.Append(nil, i/2*(i%2)), Timestamp: began.Add(time.Duration(i+1) * 100 * time.Millisecond),
				Value: fmt.Appendf(nil, `{"site":"milan","t":%d,"padding":"%0200d"}`, 30+i%2, i),
			})
		}
		r.append(rows...)
		r.start(func(o *Options) { o.BufferBytes = 1 })
		want := began.Add(count*100*time.Millisecond + 10*time.Second).Truncate(time.Millisecond)
		if e := r.wantEvents("warm milan raised")[0]; !e.Time.Equal(want) {
			r.Errorf("the alarm was raised at %v, want %v", e.Time, want)
		}
	})
}

func TestAProducersTimestampCountsOnlyBetweenTheWatermarkAndNow(t *testing.T) {
	t.Parallel()
	r := newRig(t, true)
	r.createTopic(eventlog.TopicSpec{Name: "rows", Partitions: 1})
	began := time.Now()
	r.apply(warm())
	r.start()
	for site, by := range map[string]time.Duration{"past": -24 * time.Hour, "future": 30 * time.Minute} {
		r.append(&eventlog.Record{Topic: "rows", Timestamp: began.Add(by), Value: fmt.Appendf(nil, `{"site":%q,"t":31}`, site)})
	}
	r.wantEventsOf(2)
	for _, e := range r.events() {
		if e.Time.Before(began.Add(-time.Minute)) || e.Time.After(time.Now()) {
			t.Errorf("the alarm of %s was raised at %v", e.Key, e.Time)
		}
	}
}

func TestATopicMayBeMissingReplacedAndEnlarged(t *testing.T) {
	slow(t)
	onBothLogs(t, func(r *rig) {
		r.apply(warm())
		r.apply(hot(30))
		n := r.start()
		r.wantProblem(n, "warm", "topic rows does not exist")
		r.send("a", 31)
		r.wantEvents("hot a raised")

		r.createTopic(eventlog.TopicSpec{Name: "rows", Partitions: 1})
		for range 3 {
			r.produce("rows", "", `{"site":"milan","t":31}`)
		}
		r.wantEvents("hot a raised", "warm milan raised")

		r.must(r.log.DeleteTopics(r.Context(), "rows"))
		r.createTopic(eventlog.TopicSpec{Name: "rows", Partitions: 1})
		write := func(partition int32, row string) { // a new producer, because the appender knows the earlier topic
			producer, err := r.log.NewTerm(r.Context(), "test", eventlog.TermOptions{})
			r.must(err)
			defer producer.Close()
			r.must(producer.Commit(r.Context(), []eventlog.Record{{Topic: "rows", Partition: partition, Value: []byte(row)}}))
		}
		write(0, `{"site":"milan","t":20}`)
		r.wantEvents("hot a raised", "warm milan raised", "warm milan cleared")
		r.wantProblem(n, "warm", "the topic was deleted")

		r.must(r.log.GrowTopic(r.Context(), "rows", 2))
		write(1, `{"site":"rome","t":31}`)
		r.wantEvents("hot a raised", "warm milan raised", "warm milan cleared", "warm rome raised")
	})
}

func TestTheEngineGoesOnAfterRetentionHasOvertakenIt(t *testing.T) {
	slow(t)
	onBothLogs(t, func(r *rig) {
		r.apply(hot(30))
		n := r.start()
		r.send("a", 31)
		r.wantEvents("hot a raised")
		n.stop()
		r.send("a", 32)
		r.append(deviceRecord(device.KindDelete, "a", ""))
		r.gone["a"] = true
		r.must(r.log.DeleteRecords(r.Context(), deviceLog, eventlog.Partition([]byte("a"), partitions), 3))
		n = r.start()
		r.wantProblem(n, "hot", "missed up to 2 records")
		r.wantEvents("hot a raised", "hot a cleared device-deleted")
		r.send("b", 31)
		r.wantEvents("hot a raised", "hot a cleared device-deleted", "hot b raised")
		if got := testutil.ToFloat64(n.metrics.lost); got != 2 {
			r.Errorf("the metric counts %v lost records, want 2", got)
		}
	})
}

func TestAnOutageGivesKeysTimeBeforeTheyCountAsSilent(t *testing.T) {
	slow(t)
	t.Parallel()
	r := newRig(t, true)
	r.createTopic(eventlog.TopicSpec{Name: "rows", Partitions: 1})
	r.apply(alarm.Rule{Name: "quiet", Topic: "rows", Key: "site", Silent: "2s"})
	var full atomic.Bool
	n := r.start(func(o *Options) {
		o.Trouble = func() error { return map[bool]error{true: errors.New("the disk is full")}[full.Load()] }
	})
	r.sync(n)
	full.Store(true)
	r.produce("rows", "", `{"site":"milan"}`)
	r.ahead.Store(int64(time.Hour))
	r.eventually("the problem", func() bool { return n.Problem() != nil })
	recovered := r.now()
	full.Store(false)
	if e := r.wantEvents("quiet milan raised")[0]; e.Time.Before(recovered.Add(2 * time.Second)) {
		t.Errorf("the outage ended at %v, and the alarm was raised at %v", recovered, e.Time)
	}
}

func TestThePositionsRecordKeepsItsFormat(t *testing.T) {
	const stored = `{"version":1,"clock":17000000000000000,"sources":{"":{"topicId":"0f","offsets":[7,0],"watermark":5},"rows":{"atEnd":true,"watermark":6}}}`
	p := positions{Clock: 17e15, Sources: map[string]input.Position{
		devices: {TopicID: "0f", Offsets: []int64{7, 0}, Watermark: 5}, "rows": {AtEnd: true, Watermark: 6},
	}}
	if got, err := p.encode(); err != nil || string(got) != stored {
		t.Errorf("the record is %s, %v", got, err)
	}
	if got, err := decodePositions([]byte(stored)); err != nil || fmt.Sprint(*got) != fmt.Sprint(p) {
		t.Errorf("the record decodes to %v, %v", got, err)
	}
	for _, bad := range []string{`{"version":2}`, `{}`, `[`} {
		if _, err := decodePositions([]byte(bad)); err == nil {
			t.Errorf("%s was accepted", bad)
		}
	}
}
