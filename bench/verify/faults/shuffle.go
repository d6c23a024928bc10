package faults

import (
	"context"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Shuffle is one of groups that lie in several partitions: a partition says that it has
// passed a slice before it sends what it had there.
const Shuffle Fault = "shuffle"

// hasty puts the watermarks of a commit before its partials.
type hasty struct{ host.Producer }

func (h hasty) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	return h.Producer.CommitParts(ctx, func() []eventlog.Row {
		part := next()
		slices.SortStableFunc(part[:firstBook(part)], func(a, b eventlog.Row) int { return rankOf(&a) - rankOf(&b) })
		return part
	})
}

// rankOf is 0 of a watermark, which has kind 2 on the shuffle topic, and 1 of all others.
func rankOf(r *eventlog.Row) int {
	if strings.HasSuffix(r.Topic, "."+eventlog.TopicShuffle) && len(r.Value) > 1 && r.Value[1] == 2 {
		return 0
	}
	return 1
}
