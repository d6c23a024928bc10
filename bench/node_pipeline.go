package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/internal/pause"
)

// StartPipeline applies a pipeline, and waits until the pipeline is running.
func (n *Node) StartPipeline(ctx context.Context, name, query string) error {
	if err := n.Call(ctx, http.MethodPut, "/pipelines/"+name, fmt.Appendf(nil, `{"query":%q}`, query), nil); err != nil {
		return fmt.Errorf("cannot apply the pipeline %s: %w", name, err)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		var status struct{ State string }
		if err := n.Call(ctx, http.MethodGet, "/pipelines/"+name, nil, &status); err != nil || status.State == "running" {
			return err
		}
		if !pause.For(ctx, 50*time.Millisecond) {
			return fmt.Errorf("the pipeline %s is %s instead of running: %w", name, status.State, ctx.Err())
		}
	}
}

// ReadRows visits the rows of a topic from its start, as a read_committed Kafka client receives
// them, until visit reports that it is done, or fails.
func ReadRows[Row any](ctx context.Context, node *Node, topic string, visit func(row Row, received time.Time) (done bool, err error)) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(node.Info.Kafka...), kgo.ConsumeTopics(topic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		received := time.Now()
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("cannot read more rows from the topic %s: %w", topic, err)
		}
		for _, record := range fetches.Records() {
			var row Row
			if err := json.Unmarshal(record.Value, &row); err != nil {
				return fmt.Errorf("the topic %s has the invalid row %.200q: %w", topic, record.Value, err)
			}
			if done, err := visit(row, received); done || err != nil {
				return err
			}
		}
	}
}
