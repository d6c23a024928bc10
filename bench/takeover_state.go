package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// takeoverTwin and takeoverNote are about what a twin takes, and the window of a device.
	takeoverTwin = 2 << 10
	takeoverNote = 500
)

// prepare makes the state, and what tells whether a partition works: a device of each, and a
// pipeline that answers its messages at once.
func (r *takeoverRun) prepare(ctx context.Context) error {
	owners, err := r.hub.settled(ctx, (*clusterPartition).atHome)
	if err != nil {
		return err
	}
	partitions := int32(len(owners))
	for p := range partitions {
		r.probes = append(r.probes, deviceOf(p, partitions))
	}
	if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: r.input, Partitions: partitions}, eventlog.TopicSpec{Name: r.output, Partitions: partitions}); err != nil {
		return err
	}
	node := r.hub.nodes[0]
	if err := node.importDevices(ctx, r.probes, bareDevice); err != nil {
		return err
	}
	for name, query := range map[string]string{
		"rows": "SELECT deviceId, kill INTO [" + r.output + "] FROM [" + r.input + "] WHERE kill IS NOT NULL",
		"windows": fmt.Sprintf("SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS mean, MAX(note) AS note INTO [%s] FROM [%s] WHERE note IS NOT NULL GROUP BY deviceId, TumblingWindow(Duration(day, 1), Offset(hour, %d))",
			r.hub.run.name("windows"), r.input, time.Now().UTC().Hour()), // so that none closes for most of a day
	} {
		body, err := json.Marshal(map[string]string{"query": query})
		if err != nil {
			return err
		}
		if err := node.Call(ctx, http.MethodPut, "/pipelines/"+name, body, nil); err != nil {
			return fmt.Errorf("cannot apply pipeline %s: %w", name, err)
		}
	}
	if err := r.fill(ctx); err != nil {
		return err
	}
	_, err = r.hub.settled(ctx, func(p *clusterPartition) bool { return p.Lag.Devices == 0 && p.Lag.Pipelines == 0 })
	return err
}

// deviceOf returns the id of a device that a partition has.
func deviceOf(p, partitions int32) string {
	for i := 0; ; i++ {
		if id := fmt.Sprintf("probe-%d-%d", p, i); eventlog.Partition([]byte(id), partitions) == p {
			return id
		}
	}
}

// fill makes twins and open windows.
func (r *takeoverRun) fill(ctx context.Context) error {
	pads := bulkPads(takeoverTwin)
	ids := make([]string, r.State/2/takeoverTwin)
	for i := range ids {
		ids[i] = fmt.Sprintf("device-%07d", i)
	}
	err := r.hub.nodes[0].importDevices(ctx, ids, func(b []byte, id string) []byte {
		return fmt.Appendf(b, `{"id":%q,"authentication":{"type":"certificateAuthority"},"properties":{"reported":{"firmware":"1.4.2","log":%q}}}`+"\n",
			id, pads[rand.IntN(len(pads))][:takeoverTwin-200])
	})
	if err != nil {
		return err
	}
	for i := range r.windows() {
		r.measurement(ctx, i, pads)
	}
	if err := r.appender.Flush(ctx); err != nil {
		return err
	}
	if err := r.refused.Load(); err != nil {
		return fmt.Errorf("cannot fill the topic %s with test records: %w", r.input, *err)
	}
	return nil
}

// windows is how many devices have a window.
func (r *takeoverRun) windows() int { return int(r.State / 2 / takeoverNote) }

// measurement appends a message of a device that has a window.
func (r *takeoverRun) measurement(ctx context.Context, device int, pads [][]byte) {
	id := fmt.Sprintf("sensor-%07d", device)
	value := fmt.Appendf(nil, `{"deviceId":%q,"temperature":%.1f,"note":%q}`, id, 20+rand.Float64(), pads[rand.IntN(len(pads))][:takeoverNote])
	r.appender.Append(ctx, &eventlog.Record{Topic: r.input, Key: []byte(id), Value: value}, r.appended)
}

func (r *takeoverRun) appended(_ *eventlog.Record, err error) {
	if err != nil {
		r.refused.CompareAndSwap(nil, &err)
	}
}

// feed has devices send until ctx ends.
func (r *takeoverRun) feed(ctx context.Context) error {
	const every = 20 * time.Millisecond
	pads := bulkPads(takeoverNote)
	sent, began := 0, time.Now()
	for sleep(ctx, every) == nil {
		for due := int(r.Rate * time.Since(began).Seconds()); sent < due; sent++ {
			r.measurement(ctx, rand.IntN(r.windows()), pads)
		}
	}
	return nil
}

// follow notes the rows of probes until ctx ends.
func (r *takeoverRun) follow(ctx context.Context) error {
	ranges, err := r.log.Offsets(ctx, r.output)
	if err != nil {
		return err
	}
	from := map[int32]int64{}
	for p, at := range ranges {
		from[p] = at.Stable
	}
	return r.log.FollowCommits(ctx, r.output, from, func(rec *eventlog.Record) {
		var answer struct {
			DeviceID string `json:"deviceId"`
			Kill     int
		}
		if json.Unmarshal(rec.Value, &answer) != nil {
			return
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.rows[answer.DeviceID] = row{answer.Kill, time.Now()}
	}, nil)
}
