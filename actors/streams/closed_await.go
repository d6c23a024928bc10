package streams

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/windows"
)

// awaitedEnds has the window ends that repairs wait for, by pipeline. An idle partition commits a
// watermark only if something waits for that watermark, so a repair has to say so on every node.
//
// Nothing is stored. The repair repeats its message while it waits, which also reaches a node that has
// started or taken over a partition meanwhile.
type awaitedEnds struct {
	mu     sync.Mutex // guards byName; nothing blocks while it is held
	byName map[string]awaitedSince
}

type awaitedSince struct {
	ends []windows.Tick
	at   time.Time
}

const (
	awaitRepeat = 3 * time.Second
	awaitExpiry = 30 * time.Second
)

// awaitEnds tells a node what the repairs of a pipeline wait for. It is also its own reply.
type awaitEnds struct {
	Pipeline string
	Ends     []windows.Tick
}

func (*awaitEnds) toRunner()     {}
func (*awaitEnds) topic() string { return "" }

// AwaitClosed makes the idle partitions of a pipeline, and of the writers in its chain, commit their
// watermarks when those pass the given window ends. It does not wait. The ends replace those of the
// previous call, and the caller repeats the call every few seconds until [Runner.Closed] has reached them.
func (rn *Runner) AwaitClosed(ctx context.Context, name string, ends ...windows.Tick) error {
	soon := windows.TickOf(rn.Group.Clocks().Stamp.Add(awaitExpiry))
	m := &awaitEnds{name, slices.DeleteFunc(slices.Clone(ends), func(end windows.Tick) bool { return end > soon })}
	owners := rn.Group.Owners
	if len(m.Ends) == 0 || !rn.awaited.note(m) || owners == nil {
		return nil
	}
	_, errs := fanout.Gather(rn.Group.Partitions, func(p int32) (any, error) {
		if owners.Here(p) {
			return nil, nil
		}
		return owners.Ask(ctx, p, m)
	})
	return cmp.Or(errs...)
}

// note takes a message, and reports false if it has had the same message within awaitRepeat.
func (a *awaitedEnds) note(m *awaitEnds) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if last := a.byName[m.Pipeline]; slices.Equal(last.ends, m.Ends) && time.Since(last.at) < awaitRepeat {
		return false
	}
	if a.byName == nil {
		a.byName = map[string]awaitedSince{}
	}
	maps.DeleteFunc(a.byName, func(_ string, s awaitedSince) bool { return time.Since(s.at) > awaitExpiry })
	a.byName[m.Pipeline] = awaitedSince{m.Ends, time.Now()}
	return true
}

// watermarks returns the watermarks that the outputs of a pipeline must reach.
func (a *awaitedEnds) watermarks(c *chains, name string) (list []windows.Tick) {
	a.mu.Lock()
	awaited, found := a.byName[name]
	a.mu.Unlock()
	if !found || time.Since(awaited.at) > awaitExpiry {
		return nil
	}
	for _, o := range c.outputs[name] {
		for _, end := range awaited.ends {
			list = append(list, end+o.finalAfter())
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
