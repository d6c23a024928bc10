package eventlog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/syncwait"
)

const (
	metadataMinAge = 50 * time.Millisecond
	openRetryDelay = 200 * time.Millisecond

	// unknownTopicRetries times metadataMinAge is how long a missing topic may
	// take to appear before it counts as gone: brokers hear of a new topic, or
	// of a new leader, one after the other.
	unknownTopicRetries = 20

	// fetchKey and fetchMaxVersion pin raw fetches to the last version that
	// names topics instead of giving their ids; all brokers since 2.7 know it.
	fetchKey        = 1
	fetchMaxVersion = 12
)

// Log is the connection to a log. It is safe for concurrent use. Appenders,
// readers and terms made from it have clients of their own and are closed by
// whoever made them.
type Log struct {
	opts    Options
	metrics *metrics
	client  hiddenClient // for administration and offsets only

	termBatches  sync.Pool
	skimMemory   sync.Pool // of *skimMemory
	packers      packers
	continued    atomic.Pointer[continuedTopics]   // nil: none
	closedTopics atomic.Pointer[func(string) bool] // nil: none
	limits       atomic.Pointer[partitionLimits]   // nil: none

	reads   *readBudget
	layouts layouts
	ends    endWatch
	holds   holdTable
	syncs   *syncwait.Scheduler // nil if Options.SyncWait is 0
}

// Open connects to the log. It returns once a broker has answered with these
// credentials; it tries until ctx ends, except when the credentials or the
// options are wrong. The error is one line that says what to look at.
func Open(ctx context.Context, o Options) (*Log, error) {
	return open(o, func(l *Log) error { return l.awaitBroker(ctx) })
}

// OpenLazily is [Open] for a log that may be down. It does no I/O, so the first request connects.
func OpenLazily(o Options) (*Log, error) { return open(o, func(*Log) error { return nil }) }

func open(o Options, await func(*Log) error) (*Log, error) {
	o, err := o.resolved()
	if err != nil {
		return nil, err
	}
	if len(o.Seeds) == 0 {
		return nil, errors.New("log: no Kafka brokers are configured; set log.kafka to a list of host:port addresses")
	}
	cl, err := kgo.NewClient(clientOptions(o)...)
	if err != nil {
		return nil, fmt.Errorf("cannot create a Kafka client for the log %s: %w", strings.Join(o.Seeds, ","), err)
	}
	l := &Log{opts: o, client: cl, reads: newReadBudget(o.ReadBytes, o.Clock.Now)}
	l.layouts.turn = make(chan struct{}, 1)
	l.holds.open = map[topicPartition]Hold{}
	l.syncs = syncwait.New(o.SyncWait, l.startSync)
	if err := await(l); err != nil {
		cl.Close()
		return nil, err
	}
	if l.metrics, err = newMetrics(o.Registerer, l.reads, o.dialer); err != nil {
		cl.Close()
		return nil, fmt.Errorf("log: cannot register metrics: %w", err)
	}
	return l, nil
}

func (l *Log) awaitBroker(ctx context.Context) error {
	pause := time.NewTimer(0)
	defer pause.Stop()
	var last error
	for {
		select {
		case <-ctx.Done():
			if last == nil {
				last = ctx.Err()
			}
			return fmt.Errorf("log %s: no broker is responding (%w); start the broker, or check log.kafka and log.tls", strings.Join(l.opts.Seeds, ","), last)
		case <-pause.C:
		}
		err := clientOf(l).Ping(ctx)
		if err == nil {
			return nil
		}
		if signIn, ok := errors.AsType[*signin.Error](err); ok {
			return signIn
		}
		if refusedForGood(err) {
			return fmt.Errorf("log %s: the broker rejected the login with %s (%w); check log.sasl and the broker's users", strings.Join(l.opts.Seeds, ","), l.opts.SASL, err)
		}
		if eof, ok := errors.AsType[*kgo.ErrFirstReadEOF](err); ok {
			return fmt.Errorf("cannot connect to the log %s: %w%s", strings.Join(l.opts.Seeds, ","), eof, l.opts.signInAdvice())
		}
		// The end of ctx says less than what the brokers answered before.
		if last == nil || ctx.Err() == nil {
			last = err
		}
		pause.Reset(openRetryDelay)
	}
}

// Close ends the log's own connections.
func (l *Log) Close() {
	l.reads.close()
	clientOf(l).Close()
}

// hiddenClient holds a *kgo.Client. A field of that type, or a method that takes or returns the
// type, would make every package that uses a log compile franz-go's generic code again; see
// internal/dev/lint/generics.go.
type hiddenClient any

func clientOf(l *Log) *kgo.Client { return l.client.(*kgo.Client) }

func adminOf(l *Log) *kadm.Client { return kadm.NewClient(clientOf(l)) }

// newClient creates a separate client for an appender, reader, term or read-back.
func newClient(l *Log, opts ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(clientOptions(l.opts), opts...)...)
}

// namedFetches limits Fetch to a version that names topics.
func namedFetches() kgo.Opt {
	v := kversion.Stable()
	v.SetMaxKeyVersion(fetchKey, fetchMaxVersion)
	return kgo.MaxVersions(v)
}

// TopicInfo is what the log says about a topic.
type TopicInfo struct {
	Name string
	// ID is another one when the topic was deleted and made again; all zeros on
	// a log that gives none.
	ID         [16]byte
	Partitions int32
	// Replication is the number of replicas of partition 0.
	Replication int
}

// Topic describes a topic; the error is ErrNoTopic if it does not exist.
func (l *Log) Topic(ctx context.Context, name string) (TopicInfo, error) {
	md, err := requestMetadata(ctx, clientOf(l), name)
	if err != nil {
		return TopicInfo{}, fmt.Errorf("cannot describe topic %s: %w", name, needs("Describe", err))
	}
	return Topics{l, md}.Info(name)
}

// Topics is what the log says of several topics.
type Topics struct {
	log *Log
	md  kadm.Metadata
}

// Topics describes topics in one request; no name is none.
func (l *Log) Topics(ctx context.Context, names ...string) (Topics, error) {
	if len(names) == 0 {
		return Topics{}, nil
	}
	names = slices.Compact(slices.Sorted(slices.Values(names))) // the client takes each once
	md, err := l.describe(ctx, names)
	if err != nil {
		return Topics{}, fmt.Errorf("cannot describe %d topics: %w", len(names), err)
	}
	return Topics{l, md}, nil
}

// describe returns the metadata of topics. The client fails a whole request for one denied topic, so
// describe then asks for each topic alone, and makes the denial the error of that topic.
func (l *Log) describe(ctx context.Context, names []string) (kadm.Metadata, error) {
	all, err := requestMetadata(ctx, clientOf(l), names...)
	if !Denied(err) {
		return all, err
	}
	all.Topics = kadm.TopicDetails{}
	for _, name := range names {
		one, err := requestMetadata(ctx, clientOf(l), name)
		if Denied(err) {
			all.Topics[name] = kadm.TopicDetail{Topic: name, Err: err}
		} else if err != nil {
			return all, err
		}
		maps.Copy(all.Topics, one.Topics)
	}
	return all, nil
}

// Info returns what Topic does.
func (t Topics) Info(name string) (TopicInfo, error) {
	info, err := topicInfo(name, t.md)
	if err == nil {
		info.Partitions = t.log.usedPartitions(name, info.Partitions)
	}
	return info, err
}

func topicInfo(name string, md kadm.Metadata) (TopicInfo, error) {
	t, ok := md.Topics[name]
	switch {
	case !ok, errors.Is(t.Err, kerr.UnknownTopicOrPartition):
		return TopicInfo{}, fmt.Errorf("topic %s: %w", name, ErrNoTopic)
	case t.Err != nil:
		return TopicInfo{}, fmt.Errorf("cannot describe topic %s: %w", name, needs("Describe", t.Err))
	}
	return TopicInfo{
		Name:        name,
		ID:          t.ID,
		Partitions:  int32(len(t.Partitions)),
		Replication: t.Partitions.NumReplicas(),
	}, nil
}

// Range is what of a partition is on the log. Offsets are those of the next
// record: [Start, High) is there, [Start, Stable) is decided, which means that
// no open transaction stands before it.
type Range struct{ Start, Stable, High int64 }

// Offsets returns the ranges of all partitions of a topic. The three bounds of
// a partition are asked for one after the other, Start first, so on a log in
// motion Start <= Stable <= High still holds unless retention passes Stable.
func (l *Log) Offsets(ctx context.Context, topic string) (map[int32]Range, error) {
	ranges, err := l.listRanges(ctx, topic, true)
	for p, r := range ranges {
		l.noteHold(topic, p, l.ownOffset(topic, r.Stable), l.ownOffset(topic, r.High))
	}
	return ranges, err
}

// OuterOffsets is like [Log.Offsets], but saves a request by leaving Stable at zero.
func (l *Log) OuterOffsets(ctx context.Context, topic string) (map[int32]Range, error) {
	return l.listRanges(ctx, topic, false)
}

func (l *Log) listRanges(ctx context.Context, topic string, withStable bool) (map[int32]Range, error) {
	info, err := l.Topic(ctx, topic)
	if err != nil {
		return nil, err
	}

	ranges := make(map[int32]Range, info.Partitions)
	for _, bound := range []struct {
		list func(context.Context, ...string) (kadm.ListedOffsets, error)
		set  func(*Range, int64)
		skip bool
	}{
		{list: adminOf(l).ListStartOffsets, set: func(r *Range, at int64) { r.Start = at }},
		{list: adminOf(l).ListCommittedOffsets, set: func(r *Range, at int64) { r.Stable = at }, skip: !withStable},
		{list: adminOf(l).ListEndOffsets, set: func(r *Range, at int64) { r.High = at }},
	} {
		if bound.skip {
			continue
		}

		listed, err := listOffsets(ctx, func() (kadm.ListedOffsets, error) { return bound.list(ctx, topic) })
		if err != nil {
			return nil, fmt.Errorf("cannot list the offsets of topic %s: %w", topic, err)
		}
		eachUsed(l, listed, func(o kadm.ListedOffset) {
			r := ranges[o.Partition]
			bound.set(&r, o.Offset+l.ContinuedFrom(topic))
			ranges[o.Partition] = r
		})
	}
	return ranges, nil
}

// OffsetsSince returns for each partition of a topic the offset of the first record
// that is not older than t, by the log's own index; where there is none, the end of
// the partition. On a topic whose records have the time of their append, all later
// records are behind it.
func (l *Log) OffsetsSince(ctx context.Context, topic string, t time.Time) (map[int32]int64, error) {
	listed, err := listOffsets(ctx, func() (kadm.ListedOffsets, error) { return adminOf(l).ListOffsetsAfterMilli(ctx, t.UnixMilli(), topic) })
	if err != nil {
		return nil, fmt.Errorf("cannot list the offsets of topic %s since %v: %w", topic, t, err)
	}
	since := map[int32]int64{}
	eachUsed(l, listed, func(o kadm.ListedOffset) { since[o.Partition] = o.Offset + l.ContinuedFrom(topic) })
	return since, nil
}

// Stable returns the last stable offset of each partition of a topic: all that
// was committed when it was asked for lies below.
func (l *Log) Stable(ctx context.Context, topic string) (map[int32]int64, error) {
	if stable, ok := l.directStable(topic); ok {
		return stable, nil
	}
	listed, err := listOffsets(ctx, func() (kadm.ListedOffsets, error) { return adminOf(l).ListCommittedOffsets(ctx, topic) })
	if err != nil {
		return nil, fmt.Errorf("cannot list the offsets of topic %s: %w", topic, err)
	}
	stable := map[int32]int64{}
	eachUsed(l, listed, func(o kadm.ListedOffset) { stable[o.Partition] = o.Offset + l.ContinuedFrom(topic) })
	return stable, nil
}

// directStable is Stable without a request, which would be a large part of the work of an idle node.
// It reports false if the log is in another process, or lacks the topic.
func (l *Log) directStable(topic string) (stable map[int32]int64, ok bool) {
	if l.opts.Server == nil {
		return nil, false
	}
	t, ok := l.opts.Server.Topic(topic)
	stable = make(map[int32]int64, t.Partitions)
	for p := range l.usedPartitions(topic, t.Partitions) {
		_, end, err := l.opts.Server.Stable(topic, p)
		stable[p], ok = end+l.ContinuedFrom(topic), ok && err == nil
	}
	return stable, ok
}

// CommitGroupOffsets writes offsets (next to read) to a consumer group, for
// tools that show lag. Nothing reads them back; callers ignore the error but
// for a debug line.
func (l *Log) CommitGroupOffsets(ctx context.Context, group string, offsets map[string]map[int32]int64) error {
	var os kadm.Offsets
	for topic, ps := range offsets {
		for p, at := range ps {
			os.AddOffset(topic, p, l.ownOffset(topic, at), -1)
		}
	}
	if err := adminOf(l).CommitAllOffsets(ctx, group, os); err != nil {
		return fmt.Errorf("cannot commit the offsets of consumer group %s: %w", group, err)
	}
	return nil
}

// GroupOffsets returns the offsets of a topic that a consumer group has
// committed; partitions without one are left out.
func (l *Log) GroupOffsets(ctx context.Context, group, topic string) (map[int32]int64, error) {
	got, err := adminOf(l).FetchOffsetsForTopics(ctx, group, topic)
	if err != nil {
		return nil, fmt.Errorf("cannot read the offsets of consumer group %s: %w", group, err)
	}
	offsets := map[int32]int64{}
	for _, o := range got.Offsets()[topic] {
		if o.At >= 0 {
			offsets[o.Partition] = o.At + l.ContinuedFrom(topic)
		}
	}
	return offsets, got.Error()
}
