package logserver

import (
	"context"
	"fmt"
	"io"

	"github.com/gemello/gemello/persistence/logserver/storage"
	"github.com/gemello/gemello/persistence/offsetgap"
)

func (s *server) Begin(ctx context.Context, topic string, partition int32, at int64) error {
	if err := s.log.Begin(ctx, storage.TopicPartition{Topic: topic, Partition: partition}, at); err != nil {
		return fmt.Errorf("cannot set the first offset of %s/%d to %d: %w", topic, partition, at, err)
	}
	return nil
}

func (s *server) Checkpoint() (dir string, remove func() error, err error) { return s.log.Checkpoint() }

// CheckFile compares a file of a checkpoint with its own checksums.
func CheckFile(name string, content io.ReaderAt, size int64) error {
	return storage.CheckFile(name, content, size)
}

func (s *server) ForgetProducers(ctx context.Context, firstProducer int64) error {
	if err := s.log.ForgetProducers(ctx, firstProducer); err != nil {
		return fmt.Errorf("cannot end the transactions of the backup: %w", err)
	}
	return nil
}

func (s *server) Skip(ctx context.Context, topic string, partition int32, gap offsetgap.Gap) error {
	if err := s.log.Skip(ctx, storage.TopicPartition{Topic: topic, Partition: partition}, gap); err != nil {
		return fmt.Errorf("cannot continue %s/%d at offset %d: %w", topic, partition, gap.To, err)
	}
	return nil
}

func (s *server) Gaps(topic string, partition int32) offsetgap.List {
	return s.log.Gaps(storage.TopicPartition{Topic: topic, Partition: partition})
}
