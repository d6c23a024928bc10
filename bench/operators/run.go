package operators

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// NodeOptions say how to start the node: see bench.StartNode.
type NodeOptions struct {
	Binary, Dir, Host string
	ServeArgs         []string
}

const (
	partitions = 4
	// tolerance is how far event times may be from the clock. It is so long that only the records
	// move the watermarks.
	tolerance = 20 * 24 * time.Hour
	// patience is how long a run waits for the next row.
	patience = 30 * time.Minute
)

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// args returns the node's arguments. Those of the user come last, so that they win.
func (o *NodeOptions) args(own ...string) []string {
	return append(append(own, "--log.partitions", fmt.Sprint(partitions)), o.ServeArgs...)
}

// run is a node and a Kafka client of it.
type run struct {
	node *bench.Node
	log  *eventlog.Log
}

func connect(ctx context.Context, node *bench.Node) (*run, error) {
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: node.Info.Kafka, ClientID: "gemello-bench"})
	return &run{node, log}, err
}

func (r *run) createTopic(ctx context.Context, name string) error {
	return r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: name, Partitions: partitions, Retention: -1, RetentionBytes: -1})
}

// put sends a value as JSON to a path of the admin API.
func (r *run) put(ctx context.Context, path string, value any) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return r.node.Call(ctx, http.MethodPut, path, body, nil)
}

// checkPipeline returns an error if a pipeline is suspended or has rejected records.
func (r *run) checkPipeline(ctx context.Context, name string) error {
	var status struct {
		State, Cause string
		Remarks      []string
		Partitions   []struct{ DeadLetters, Late int64 }
	}
	if err := r.node.Call(ctx, http.MethodGet, "/pipelines/"+name, nil, &status); err != nil {
		return err
	}
	var rejected int64
	for _, p := range status.Partitions {
		rejected += p.DeadLetters + p.Late
	}
	if status.State == "suspended" || rejected > 0 {
		return fmt.Errorf("the pipeline is %s, and has %d late records or dead letters: %s", status.State, rejected, strings.Join(append(status.Remarks, status.Cause), " "))
	}
	return nil
}

// awaitRows visits the committed rows of a topic until there are as many as wanted. The pipeline
// that writes them has the topic's name. awaitRows calls poll each time before it reads.
func (r *run) awaitRows(ctx context.Context, topic string, want int, poll func() error, visit func(row []byte) error) error {
	next, rows := map[int32]int64{}, 0
	checks := time.NewTicker(5 * time.Second)
	defer checks.Stop()
	for newest := time.Now(); rows < want; {
		if !pause.For(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
		if err := errors.Join(r.node.Failure(), poll()); err != nil {
			return err
		}
		select {
		case <-checks.C:
			if err := r.checkPipeline(ctx, topic); err != nil {
				return err
			}
		default:
		}
		if time.Since(newest) > patience {
			return fmt.Errorf("the query wrote %d of %d rows, and then none for %s", rows, want, patience)
		}
		ranges, err := r.log.Offsets(ctx, topic)
		if err != nil {
			return err
		}
		for p, there := range ranges {
			err := r.log.ReadRange(ctx, topic, p, next[p], there.Stable, func(record *eventlog.Record) error {
				rows, newest = rows+1, time.Now()
				return visit(record.Value)
			})
			if err != nil {
				return err
			}
			next[p] = there.Stable
		}
	}
	if rows > want {
		return fmt.Errorf("the query wrote %d rows instead of %d", rows, want)
	}
	return nil
}
