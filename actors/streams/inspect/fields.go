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
	maxSampling      = 3 // samples that a node takes at a time
)

// FieldTimeout limits the time for one look at a source, such as a sample of its fields.
const FieldTimeout = 3 * time.Second

// Fields returns the fields of the newest records of a source, which is sql.DevicesSource or a
// topic, for valid payload settings. It reads the log, so it works on any node. The error wraps
// device.ErrNoObject if there is no such topic that a pipeline may read.
func (ins *Inspector) Fields(ctx context.Context, source string, format pipeline.Payload) (*fields.Sample, error) {
	return ins.FieldsOf(ctx, source, format, nil)
}

// FieldsOf is like [Inspector.Fields], but leaves out the device messages for which senders returns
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

// SampleFields returns the fields of some records of a topic. It reads each partition from its offset in
// starts, or else reads its newest records. Unlike [Inspector.FieldsOf], it leaves the timeout and the
// check that the topic may be read to the caller.
func (ins *Inspector) SampleFields(ctx context.Context, topic string, starts map[int32]int64, format pipeline.Payload, senders func(string, time.Time) bool) (*fields.Sample, error) {
	ranges, err := ins.Log.Offsets(ctx, topic)
	if err != nil {
		return nil, err
	}

	// An empty partition gets no share of the limits.
	maps.DeleteFunc(ranges, func(_ int32, r eventlog.Range) bool { return r.Stable <= r.Start })
	partitions := slices.Sorted(maps.Keys(ranges))
	partitions = partitions[:min(len(partitions), fieldPartitions)]

	s := &sampler{
		log:         ins.Log,
		topic:       topic,
		fromDevices: topic == ins.Topics.DeviceLog,
		starts:      starts,
		senders:     senders,
		sample:      fields.NewSample(format),
		calls:       &sampleCalls{engine: ins.Functions},
	}
	s.sample.UseSchemas(ins.Schemas.Schemas(ctx, format.Registry))

	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(fieldConcurrency)
	for _, p := range partitions {
		limit := budget{records: fieldRecords, bytes: fieldBytes}.dividedBy(len(partitions))
		g.Go(func() error { return s.read(ctx, p, ranges[p], limit) })
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return s.sample, nil
}

// sampler fills one sample from several partitions at a time.
type sampler struct {
	log         *eventlog.Log
	topic       string
	fromDevices bool
	starts      map[int32]int64
	senders     func(deviceID string, arrival time.Time) bool // nil accepts all

	mu     sync.Mutex // guards the following
	sample *fields.Sample
	calls  *sampleCalls
}

// read adds records of one partition to the sample, up to a limit.
func (s *sampler) read(ctx context.Context, p int32, r eventlog.Range, limit budget) error {
	gaps := s.log.Gaps(s.topic, p)
	from := max(r.Start, gaps.Back(r.Stable, int64(limit.records)))
	if start, given := s.starts[p]; given {
		from = min(max(r.Start, start), r.Stable)
	}
	to := min(gaps.Forward(from, int64(limit.records)), r.Stable)

	bytes := 0
	err := s.log.ScanRange(ctx, s.topic, p, from, to, func(rec *eventlog.Record) error {
		if s.accepts(rec) {
			bytes += s.add(rec)
		}

		bytes += eventlog.RecordBytes(rec)
		if bytes > limit.bytes {
			return errCut
		}
		return nil
	})
	if errors.Is(err, errCut) {
		return nil
	}
	return err
}

// accepts reports whether a record belongs in the sample.
func (s *sampler) accepts(rec *eventlog.Record) bool {
	switch {
	case !s.fromDevices:
		return true

	case !catalog.IsTelemetry(rec):
		// The device log also has records that no query reads.
		return false
	}
	return s.senders == nil || s.senders(string(rec.Key), rec.Timestamp)
}

// add adds a record to the sample. It returns how many bytes were decompressed for the record.
func (s *sampler) add(rec *eventlog.Record) int {
	s.mu.Lock()
	defer s.mu.Unlock()

	before := s.sample.Decompressed()
	s.sample.AddRecord(rec.Value, envelopeOf(rec, s.fromDevices), s.calls)
	return s.sample.Decompressed() - before
}
