package nexmark

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// An engine runs a query over the whole input into a topic. It returns the CPU time of its process,
// from the start of the process on.
type engine func(ctx context.Context, query int, out string) (time.Duration, error)

// gemello returns the engine of a gemello binary.
func (r *run) gemello(binary string) engine {
	return func(ctx context.Context, query int, out string) (time.Duration, error) {
		return r.onNewHub(ctx, binary, query, out)
	}
}

// onNewHub runs a query on a new node of a new hub.
func (r *run) onNewHub(ctx context.Context, binary string, query int, out string) (_ time.Duration, err error) {
	d, err := definition(query, r.Topic, out)
	if err != nil {
		return 0, err
	}
	body, err := json.Marshal(d)
	if err != nil {
		return 0, err
	}
	hub := out + "-hub"
	args := []string{"--log.kafka", strings.Join(r.Seeds, ","), "--hub", hub, "--log.partitions", fmt.Sprint(r.Partitions)}
	node, err := bench.StartNode(ctx, binary, r.Dir, r.Host, append(args, r.ServeArgs...)...)
	if err != nil {
		return 0, err
	}
	defer func() {
		node.Close()
		err = errors.Join(err, r.deleteHub(ctx, hub))
	}()
	if err := node.Call(ctx, http.MethodPut, "/pipelines/nexmark", body, nil); err != nil {
		return 0, err
	}
	// Rows may go through the shuffle topic several times, so all ends must stay where they are.
	for before := map[string]int64(nil); pause.For(ctx, 250*time.Millisecond); {
		ends, err := r.committedEnds(ctx, node, hub+".shuffle")
		if err != nil || ends != nil && maps.Equal(ends, before) {
			return node.CPU(), err
		}
		before = ends
	}
	return 0, ctx.Err()
}

// committedEnds returns the positions of the cores of the input and of the shuffle topic, or nil
// unless all of them have committed the ends of their partitions.
func (r *run) committedEnds(ctx context.Context, node *bench.Node, shuffle string) (map[string]int64, error) {
	var status struct {
		Cores []struct {
			Core, Topic string
			Partition   int32
			Offset      int64
		}
	}
	if err := node.Call(ctx, http.MethodGet, "/status", nil, &status); err != nil {
		return nil, err
	}
	ends := map[string]int64{}
	for _, topic := range []string{r.Topic, shuffle} {
		ranges, err := r.log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) && topic == shuffle {
			continue
		} else if err != nil {
			return nil, err
		}
		for _, c := range status.Cores {
			if c.Topic == topic && c.Offset >= ranges[c.Partition].High {
				ends[c.Core] = c.Offset
				delete(ranges, c.Partition)
			}
		}
		for _, left := range ranges {
			if left.High > 0 {
				return nil, nil
			}
		}
	}
	return ends, nil
}

// deleteHub deletes the topics of a hub.
func (r *run) deleteHub(ctx context.Context, hub string) error {
	ctx = context.WithoutCancel(ctx)
	names, err := r.log.TopicNames(ctx)
	if err != nil {
		return err
	}
	return r.log.DeleteTopics(ctx, slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, hub+".") })...)
}

// flink runs a query by the script of the peer.
func (r *run) flink(ctx context.Context, query int, out string) (time.Duration, error) {
	job := bench.FlinkJob{Name: fmt.Sprint("q", query), Seeds: r.Seeds, In: r.Topic, Out: out}
	_, cpu, err := job.Run(ctx, r.Flink, r.Dir)
	return cpu, err
}
