package eventlog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Extent is how much a topic holds.
type Extent struct {
	Topic      string
	Partitions int32
	// Records is newest minus oldest offset, over all partitions: what was compacted away
	// and marks of transactions count.
	Records int64
	// Bytes is the size of one copy on disk, -1 on a log that does not tell.
	Bytes int64
	// Newest is the highest timestamp, zero without records and on a log that does not tell.
	Newest time.Time
}

// Extents returns those of all topics in the order of their names. It takes the same few
// requests for one topic and for thousands.
func (l *Log) Extents(ctx context.Context) ([]Extent, error) { return l.extents(ctx, true) }

// Sizes is Extents without Records and Newest. Periodic jobs use Sizes, because the embedded log reads
// records of every partition to find Newest, and other requests on the connection wait meanwhile.
func (l *Log) Sizes(ctx context.Context) ([]Extent, error) { return l.extents(ctx, false) }

func (l *Log) extents(ctx context.Context, records bool) ([]Extent, error) {
	all, err := listTopics(ctx, l)
	if err != nil {
		return nil, fmt.Errorf("cannot list topics: %w", err)
	}
	by := make(map[string]*Extent, len(all))
	for name, t := range all {
		if t.Err == nil {
			by[name] = &Extent{Topic: name, Partitions: int32(len(t.Partitions)), Bytes: -1}
		}
	}
	if len(by) == 0 {
		return nil, nil
	}
	if records {
		if err := l.addRecords(ctx, by); err != nil {
			return nil, err
		}
	}
	// Old logs do not know the sizes, and others may keep the sizes from this user.
	if dirs, err := adminOf(l).DescribeAllLogDirs(ctx, nil); err == nil {
		addSizes(by, dirs)
	}
	out := make([]Extent, 0, len(by))
	for _, e := range by {
		e.Records = max(e.Records, 0) // deleted between the two requests
		out = append(out, *e)
	}
	slices.SortFunc(out, func(a, b Extent) int { return strings.Compare(a.Topic, b.Topic) })
	return out, ctx.Err()
}

// addRecords fills in Records and Newest.
func (l *Log) addRecords(ctx context.Context, by map[string]*Extent) error {
	// Without names, kadm takes all topics in the client's cache, and fails if a request for one of them was denied.
	names := slices.Collect(maps.Keys(by))
	for _, bound := range []struct {
		list func(context.Context, ...string) (kadm.ListedOffsets, error)
		sign int64
	}{{adminOf(l).ListStartOffsets, -1}, {adminOf(l).ListEndOffsets, 1}} {
		listed, err := bound.list(ctx, names...)
		if err != nil && !onlyDeleted(err) {
			return fmt.Errorf("cannot list the offsets of all topics: %w", err)
		}
		listed.Each(func(o kadm.ListedOffset) {
			if e := by[o.Topic]; e != nil && o.Err == nil { // else deleted meanwhile
				e.Records += bound.sign * l.Gaps(o.Topic, o.Partition).Count(0, o.Offset)
			}
		})
	}
	// Old logs do not know the highest timestamp.
	if newest, err := adminOf(l).ListMaxTimestampOffsets(ctx, names...); err == nil || onlyDeleted(err) {
		newest.Each(func(o kadm.ListedOffset) {
			if e := by[o.Topic]; e != nil && o.Err == nil && o.Timestamp > 0 {
				if at := time.UnixMilli(o.Timestamp); at.After(e.Newest) {
					e.Newest = at
				}
			}
		})
	}
	return nil
}

// onlyDeleted reports whether a request for many topics has failed only for topics that were deleted meanwhile.
func onlyDeleted(err error) bool {
	failed, ok := errors.AsType[*kadm.ShardErrors](err)
	return ok && !slices.ContainsFunc(failed.Errs, func(s kadm.ShardError) bool { return !errors.Is(readError(s.Err), ErrNoTopic) })
}

// addSizes counts the largest copy of each partition.
func addSizes(by map[string]*Extent, dirs kadm.DescribedAllLogDirs) {
	sizes := map[topicPartition]int64{}
	dirs.Each(func(d kadm.DescribedLogDir) {
		d.Topics.Each(func(p kadm.DescribedLogDirPartition) {
			at := topicPartition{p.Topic, p.Partition}
			sizes[at] = max(sizes[at], p.Size)
		})
	})
	for at, size := range sizes {
		if e := by[at.topic]; e != nil {
			e.Bytes = max(e.Bytes, 0) + size
		}
	}
}
