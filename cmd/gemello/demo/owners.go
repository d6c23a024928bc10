package demo

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// demoOwners tells in words which node takes which partitions. The newest checkpoint of a
// partition's core of devices says who has it.
type demoOwners struct {
	core string // what the names of those cores begin with

	mu    sync.Mutex // guards the following
	of    map[int]string
	taken map[string][]int // by processes, since the last call of tell
}

// demoTellEvery joins what a node takes one after the other.
const demoTellEvery = 500 * time.Millisecond

func newDemoOwners(hub string) *demoOwners {
	return &demoOwners{core: hub + ".d.", of: map[int]string{}, taken: map[string][]int{}}
}

// followOwners says who takes partitions until ctx ends.
func (d *Hub) followOwners(ctx context.Context, log *eventlog.Log) error {
	topic := eventlog.NamesOf(d.Name).Checkpoints
	ranges, err := log.Offsets(ctx, topic)
	if err != nil {
		return err
	}
	from := map[int32]int64{}
	for p, r := range ranges {
		from[p] = r.Start
	}
	o := newDemoOwners(d.Name)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return log.FollowCommits(ctx, topic, from, o.committed, nil) })
	g.Go(func() error {
		for pause.For(ctx, demoTellEvery) {
			for _, line := range o.tell() {
				d.say("%s", line)
			}
		}
		return nil
	})
	return g.Wait()
}

// committed takes a checkpoint of any core.
func (o *demoOwners) committed(r *eventlog.Record) {
	c, err := recovery.DecodeCheckpoint(r.Value)
	if err != nil {
		return // the nodes say what is wrong with it
	}
	number, ok := strings.CutPrefix(c.Core, o.core)
	p, err := strconv.Atoi(number)
	if !ok || err != nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.of[p] == c.Node {
		return
	}
	o.of[p] = c.Node
	for process, all := range o.taken {
		o.taken[process] = slices.DeleteFunc(all, func(q int) bool { return q == p })
	}
	o.taken[c.Node] = append(o.taken[c.Node], p)
}

// tell returns a line for each process that has taken partitions since the last call.
func (o *demoOwners) tell() (lines []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for process, all := range o.taken {
		if len(all) == 0 {
			continue
		}
		slices.Sort(all)
		texts := make([]string, len(all))
		for i, p := range all {
			texts[i] = strconv.Itoa(p)
		}
		node, _, _ := strings.Cut(process, "-")
		what := "partition"
		if len(all) > 1 {
			what = "partitions"
		}
		lines = append(lines, fmt.Sprintf("Node %s now owns %s %s.", node, what, strings.Join(texts, ", ")))
	}
	clear(o.taken)
	slices.Sort(lines)
	return lines
}
