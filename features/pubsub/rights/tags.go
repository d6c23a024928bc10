package rights

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/loglimit"
	"github.com/gemello/gemello/internal/pause"
)

// While a rule reads tags, one live query reports the devices that such rules select, and
// Keeper.selected holds its result. The query reports only how its own result changes, so it corrects
// only a grant that agrees with that result. Any other grant is doubtful: one that has read a newer twin
// when it was opened, or any selected grant after the query has started again. The query usually
// confirms a doubtful grant at once. Until it does, the Keeper reads that grant's twin every
// recheckEvery, and a twin that cannot be read in time selects no rule.
const (
	recheckEvery   = 2 * time.Second
	recheckTimeout = 2 * time.Second
	// followRetry is the pause after a live query has failed.
	followRetry = time.Second
)

// startFollowing keeps the selections up to date with a policy's conditions until stop is called.
func (k *Keeper) startFollowing(ctx context.Context, policy *rules.Policy) (stop func()) {
	if len(policy.TagConditions()) == 0 {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		var limit loglimit.Limiter
		for {
			err := k.follow(ctx, policy)
			k.forgetSelections()
			if !pause.For(ctx, followRetry) {
				return
			}
			if ok, _ := limit.Allow(k.o.Now, 1); ok {
				k.o.Logger.Warn("cannot follow the tags that MQTT rules read; until this works again, a device must reconnect to gain a right by its tags", "err", err)
			}
		}
	})
	wg.Go(func() {
		for pause.Tick(ctx, recheckEvery) {
			k.recheck(ctx)
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// follow runs the live query until it fails or ctx ends.
func (k *Keeper) follow(ctx context.Context, policy *rules.Policy) error {
	q, err := policy.TagQuery()
	if err != nil {
		return err
	}
	live, err := k.o.Devices.Follow(ctx, q, nil)
	if err != nil {
		return err
	}
	defer live.Close()
	shared := map[string][]string{} // most devices have one of a few selections
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-live.Ready():
		}
		events, _, _ := live.Take()
		for _, e := range events {
			switch e.Kind {
			case query.Added, query.Changed:
				k.report(e.Ref.Device, intern(shared, policy.Select(e.Ref.Device, query.JSON(e.Row))))
			case query.Removed:
				k.report(e.Ref.Device, nil)
			case query.Reset:
				k.forgetSelections()
			case query.Cut:
				return fmt.Errorf("the node has ended the live query (%s)", e.Reason)
			case query.Ready:
			}
		}
	}
}

// intern returns an earlier selection of the same single condition, if there was one.
func intern(shared map[string][]string, selected []string) []string {
	if len(selected) != 1 {
		return selected
	}
	if shared[selected[0]] == nil {
		shared[selected[0]] = selected
	}
	return shared[selected[0]]
}

// report takes the live query's word on a device.
func (k *Keeper) report(id string, selected []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(selected) == 0 {
		delete(k.selected, id)
	} else {
		k.selected[id] = selected
	}
	for g := k.grants[bus.Principal{Kind: bus.Device, Name: id}]; g != nil; g = g.next {
		k.selectLocked(g, selected, false)
	}
}

// forgetSelections discards the result of the live query. The grants keep their rights for now.
func (k *Keeper) forgetSelections() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.selected = map[string][]string{}
	for _, g := range k.grantsLocked(func(g *grant) bool { return len(g.client.Selected) > 0 }) {
		k.doubtful[g] = struct{}{}
	}
}

func (k *Keeper) selectLocked(g *grant, selected []string, unread bool) {
	g.selections++
	if unread || !slices.Equal(selected, k.selected[g.client.Device]) {
		k.doubtful[g] = struct{}{}
	} else {
		delete(k.doubtful, g)
	}
	if !slices.Equal(selected, g.client.Selected) {
		g.client.Selected = selected
		k.updateLocked(g)
	}
}

// readTags reads a device's twin, and gives its grant the rules that select it. If the twin cannot be
// read, no rule selects the device.
func (k *Keeper) readTags(ctx context.Context, g *grant) error {
	k.mu.Lock()
	before, policy := g.selections, k.policy
	k.mu.Unlock()
	id := g.client.Device
	var selected []string
	doc, err := k.o.Devices.Twin(ctx, device.Ref{Device: id})
	if err != nil {
		err = unreadable(id, err)
	} else if doc.Identity.GenerationID == g.client.Generation {
		selected = policy.Select(id, &query.Twin{Document: &doc})
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	// A read that was canceled says nothing about the twin.
	if !g.released && g.selections == before && !errors.Is(err, context.Canceled) {
		k.selectLocked(g, selected, err != nil)
	}
	return err
}

// recheck reads the twins of the doubtful grants.
func (k *Keeper) recheck(ctx context.Context) {
	k.mu.Lock()
	doubtful := slices.Collect(maps.Keys(k.doubtful))
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	// A grant whose read fails stays doubtful.
	fanout.Gather(int32(len(doubtful)), func(i int32) (struct{}, error) { return struct{}{}, k.readTags(ctx, doubtful[i]) })
}
