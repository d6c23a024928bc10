package logserver

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/persistence/logserver/storage"
)

func (s *server) Begin(ctx context.Context, topic string, partition int32, at int64) error {
	if err := s.log.Begin(ctx, storage.TopicPartition{Topic: topic, Partition: partition}, at); err != nil {
		return fmt.Errorf("cannot set the first offset of %s/%d to %d: %w", topic, partition, at, err)
	}
	return nil
}
