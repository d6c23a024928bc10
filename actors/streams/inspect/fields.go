package inspect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
)

// Limits of the records that are read to find the fields of a source. The partitions that have
// records share them equally.
const (
	fieldRecords     = 1000
	fieldBytes       = 4 << 20 // each partition may exceed its share by one record
	fieldPartitions  = 32
	fieldConcurrency = 4 // partitions that are read at a time
	FieldTimeout     = 3 * time.Second
	maxSampling      = 3 // samples that a node takes at a time
)

// Fields returns the fields of the newest records of a source, which is sql.DevicesSource or a
// topic, for valid payload settings. It reads the log, so it works on any node. The error wraps
// device.ErrNoObject if there is no such topic that a pipeline may read.
func (ins *Inspector) Fields(ctx context.Context, source string, format pipeline.Payload) (*fields.Sample, error) {
	return ins.FieldsOf(ctx, source, format, nil)
}

// FieldsOf is like [Runner.Fields], but leaves out the device messages for which senders returns
// false. Several goroutines call senders, which may be nil.
func (ins *Inspector) FieldsOf(ctx context.Context, source string, format pipeline.Payload, senders func(deviceID string, arrival time.Time) bool) (*fields.Sample, error) {
	topic := source
	if strings.EqualFold(source, sql.DevicesSource) {
		topic = ins.Topics.DeviceLog
	} else if cause, _ := ins.catalog.Unreadable(topic, false); cause != "" {
		return nil, fmt.Errorf("%w: the query's source topic %.80q %s", device.ErrNoObject, source, cause)
	}
	ctx, cancel := context.WithTimeout(ctx, FieldTimeout)
	defer cancel()
	place, err := ins.sampling.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return nil, err
	}
	defer place.Release()
	sample, err := ins.SampleFields(ctx, topic, nil, format, senders)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return nil, fmt.Errorf("%w: topic %q does not exist", device.ErrNoObject, topic)
	}
	return sample, err
}

// SampleFields reads each partition from its offset in starts, or else reads its newest records.
func (ins *Inspector) SampleFields(ctx context.Context, topic string, starts map[int32]int64, format pipeline.Payload, senders func(string, time.Time) bool) (*fields.Sample, error) {
	offsets, err := ins.Log.Offsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(offsets, func(_ int32, r eventlog.Range) bool { return r.Stable <= r.Start })
	partitions := slices.Sorted(maps.Keys(offsets))
	partitions = partitions[:min(len(partitions), fieldPartitions)]
	sample := fields.NewSample(format)
	sample.UseSchemas(ins.Schemas.Schemas(ctx, format.Registry))
	calls := &sampleCalls{engine: ins.Functions}
	var mu sync.Mutex // guards sample and calls
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(fieldConcurrency)
	for _, p := range partitions {
		g.Go(func() error {
			r, bytes := offsets[p], fieldBytes/len(partitions)
			records := int64(fieldRecords / len(partitions))
			from := max(r.Start, r.Stable-records)
			if start, given := starts[p]; given {
				from = min(max(r.Start, start), r.Stable)
			}
			err := ins.Log.ScanRange(ctx, topic, p, from, min(from+records, r.Stable), func(rec *eventlog.Record) error {
				if topic != ins.Topics.DeviceLog || catalog.IsTelemetry(rec) && (senders == nil || senders(string(rec.Key), rec.Timestamp)) {
					mu.Lock()
					before := sample.Decompressed()
					sample.AddRecord(rec.Value, envelopeOf(rec, topic == ins.Topics.DeviceLog), calls)
					bytes -= sample.Decompressed() - before
					mu.Unlock()
				}
				if bytes -= eventlog.RecordBytes(rec); bytes < 0 {
					return errCut
				}
				return nil
			})
			if errors.Is(err, errCut) {
				return nil
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return sample, nil
}
