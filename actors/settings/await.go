package settings

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// AwaitVersion returns when this node has read the settings at least up to a version. It may
// be the end of the topic as well, which older releases took for the version.
func (s *Settings) AwaitVersion(ctx context.Context, version uint64) error {
	return s.await(ctx, int64(version))
}

const (
	awaitPatience    = 200 * time.Millisecond
	awaitMaxPatience = 5 * time.Second
)

// await returns when the settings are read up to an offset. That is up to Follow, which is
// told of records alone: it never hears that the log ends in places that compaction has
// emptied. So what does not come soon is read here.
func (s *Settings) await(ctx context.Context, offset int64) error {
	retry := pause.Backoff{First: awaitPatience, Max: awaitMaxPatience}
	t := time.NewTimer(retry.Next())
	defer t.Stop()
	var last error
	for {
		s.mu.Lock()
		position, moved := s.position, s.moved
		s.mu.Unlock()
		if position >= offset {
			return nil
		}
		select {
		case <-moved:
		case <-t.C:
			last = s.read(ctx, offset)
			t.Reset(retry.Next())
		case <-ctx.Done():
			err := fmt.Errorf("cannot get the latest hub settings in time (check the connection to the log's brokers): this node has read only up to offset %d of topic %s, but must reach offset %d: %w", position, s.topic, offset, ctx.Err())
			if last != nil {
				err = fmt.Errorf("%w (%w)", err, last)
			}
			return err
		}
	}
}
