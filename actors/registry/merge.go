package registry

import (
	"context"

	"github.com/gemello/gemello/internal/fanout"
)

// mergeRun holds the items of one partition that were read and not merged yet.
type mergeRun[T any] struct {
	items     []T
	after     string // the last key read
	exhausted bool
}

// Merge returns up to limit items of all partitions whose keys lie above after, in the order of their
// keys. read returns a partition's next items, and reports whether more may follow.
//
// Each partition is asked for its share of the items, and for more only when that share is used up. So
// a list of all items reads each item about once, and not once for each partition.
func Merge[T any](ctx context.Context, partitions int32, after string, limit int, key func(*T) string,
	read func(ctx context.Context, p int32, after string, limit int) (items []T, more bool, err error),
) ([]T, error) {
	if limit <= 0 {
		return nil, nil
	}
	// A quarter more than the mean is enough for nearly every partition of a page.
	share := limit / int(partitions)
	share = min(limit, share+share/4+8)
	runs := make([]mergeRun[T], partitions)
	out := make([]T, 0, limit)
	for i := range runs {
		runs[i].after = after
	}
	refill := func(ctx context.Context, p int32) error {
		r := &runs[p]
		items, more, err := read(ctx, p, r.after, share)
		if r.items, r.exhausted = items, !more; len(items) > 0 {
			r.after = key(&items[len(items)-1])
		}
		return err
	}
	if err := fanout.Each(ctx, partitions, refill); err != nil {
		return nil, err
	}
	for len(out) < limit {
		next := -1
		for i := range runs {
			r := &runs[i]
			if len(r.items) == 0 && !r.exhausted {
				if err := refill(ctx, int32(i)); err != nil {
					return nil, err
				}
			}
			if len(r.items) > 0 && (next < 0 || key(&r.items[0]) < key(&runs[next].items[0])) {
				next = i
			}
		}
		if next < 0 {
			break
		}
		out = append(out, runs[next].items[0])
		runs[next].items = runs[next].items[1:]
	}
	return out, nil
}
