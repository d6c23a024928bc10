package fleet

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
)

// listPage is the number of jobs or campaigns that are read from a core in one request.
const listPage = 200

// supervise calls begin periodically and after each token on wake, until ctx ends. begin starts the
// work that is due, and returns how many jobs or campaigns this process must look after.
func supervise(ctx context.Context, reg *registry.Registry, logger *slog.Logger, what string, wake <-chan struct{}, begin func(context.Context) (int, error)) {
	for {
		period := pollInterval
		found, err := begin(ctx)
		if err == nil && found == 0 && reg.Alone() { // only this process creates more, and that wakes it
			period = idleInterval
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, device.ErrUnavailable) {
			logger.Warn("cannot check for pending "+what, "err", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-pause.NextTick(period):
		}
	}
}

// partitionsWhere returns the partitions for which holds is true, or all partitions if holds is nil.
func partitionsWhere(reg *registry.Registry, holds func(p int32) bool) (partitions []int32) {
	for p := range reg.Partitions() {
		if holds == nil || holds(p) {
			partitions = append(partitions, p)
		}
	}
	return partitions
}

// inParallel calls work for several partitions at a time, because each record that work appends
// takes a round trip to the log.
func inParallel(ctx context.Context, partitions []int32, work func(ctx context.Context, p int32) error) error {
	return fanout.Each(ctx, int32(len(partitions)), func(ctx context.Context, i int32) error { return work(ctx, partitions[i]) })
}

// listAll reads all pages of a list from some partitions. page returns the request for up to listPage
// items that follow an item, which is the zero value for the first page.
func listAll[T any](ctx context.Context, reg *registry.Registry, partitions []int32, page func(after *T) registry.Request[[]T]) ([]T, error) {
	lists, err := fanout.Collect(ctx, int32(len(partitions)), func(ctx context.Context, i int32) (all []T, _ error) {
		for after := new(T); ; after = &all[len(all)-1] {
			items, err := registry.Ask(ctx, reg, partitions[i], page(after))
			if err != nil {
				return nil, err
			}
			if all = append(all, items...); len(items) < listPage {
				return all, nil
			}
		}
	})
	return slices.Concat(lists...), err
}
