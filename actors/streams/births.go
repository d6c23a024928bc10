package streams

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/eventlog"
)

// birthStore returns where the core of a source's partition keeps its births.
func (rn *Runner) birthStore(source string, p int32) pipelines.BirthStore {
	s := pipelines.BirthStore{Topic: rn.catalog.BirthsTopic().Name, Partition: rn.bookOf(source, p), Prefix: fmt.Sprintf("%s %d ", source, p)}
	s.Load = func() (map[string][]byte, error) {
		values, prefix := map[string][]byte{}, []byte(s.Prefix)
		offsets, err := rn.Log.PartitionOffsets(rn.ctx, s.Topic, s.Partition)
		if errors.Is(err, eventlog.ErrNoTopic) {
			return values, nil
		} else if err != nil {
			return nil, err
		}
		// Up to High, because an open transaction of another core can precede a commit of this core.
		err = rn.Log.ReadRange(rn.ctx, s.Topic, s.Partition, offsets.Start, offsets.High, func(r *eventlog.Record) error {
			if r.Value == nil {
				delete(values, string(r.Key))
			} else if bytes.HasPrefix(r.Key, prefix) {
				values[string(r.Key)] = bytes.Clone(r.Value)
			}
			return nil
		})
		return values, err
	}
	return s
}
