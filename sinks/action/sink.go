package action

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// ActorPrefix precedes the name of a sink in the audit trail.
const ActorPrefix = "sink:"

// Hub carries out actions. Its methods are called from many goroutines at once.
type Hub interface {
	// TopicsReady returns an error if the hub cannot send messages and method calls on MQTT topics.
	TopicsReady() error
	// Act applies an action unless it is a repeat. The errors are those of package device.
	Act(ctx context.Context, a *device.Action) error
	// InvokeMethod has a device or module run a method, and returns the response.
	InvokeMethod(ctx context.Context, ref device.Ref, c device.MethodCall) (device.MethodResult, error)
	// FedByTwinChanges reports whether changes of twins can lead to rows in a topic.
	FedByTwinChanges(topic string) bool
}

// Options are the dependencies of a Sink. Only Hub is required.
type Options struct {
	Hub     Hub
	Metrics *Metrics         // nil: metrics are kept but not exposed
	Logger  *slog.Logger     // nil: nothing is logged
	Now     func() time.Time // nil: time.Now
}

// Sink applies the rows of a topic to devices.
type Sink struct {
	Options
	name, topic  string
	kind         string // of the records in the device log
	rate         string // as the user wrote it
	limits       definition.ActionLimits
	topics       topicTemplates
	allowWriters bool
	counters     counters
	warnings     warnings

	// mu guards the following, and the queues of all writers. It is not held during I/O.
	mu      sync.Mutex
	limiter limiter
	lineage lineage
	waiting load // rows of all writers that wait for their device
	bounds  bounds
}

// New returns the sink for a definition, or an error if the options of the action are invalid.
func New(def definition.Sink, o Options) (*Sink, error) {
	limits, err := def.ActionLimits()
	if err != nil {
		return nil, err
	}
	templates, err := parseTopics(&def)
	if err != nil {
		return nil, err
	}
	if o.Metrics == nil {
		o.Metrics = NewMetrics(nil)
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	kinds := map[string]string{
		definition.ActionTwin: device.KindTwin, definition.ActionCommand: device.KindCommand, definition.ActionMethod: device.KindMethod,
	}
	return &Sink{
		Options: o, name: def.Name, topic: def.Topic, kind: kinds[def.Action], rate: cmp.Or(def.Rate, definition.DefaultRate),
		limits: limits, topics: templates, allowWriters: def.AllowWriters, counters: counters{metrics: o.Metrics, sink: def.Name},
		limiter: newLimiter(limits.Count, limits.Period), bounds: defaultBounds,
	}, nil
}

// Limits implements sinks.Sink. The timeout exceeds the longest method call, because Write waits
// while too many calls are in progress.
func (s *Sink) Limits() sinks.Limits {
	return sinks.Limits{Records: 500, Timeout: device.MaxConnectTimeout + device.MaxResponseTimeout + time.Minute}
}

// Check implements sinks.Sink.
func (s *Sink) Check(context.Context) error { return s.ready() }

// Open implements sinks.Sink.
func (s *Sink) Open(_ context.Context, p sinks.Partition) (sinks.Writer, error) {
	if err := s.ready(); err != nil {
		return nil, err
	}
	w := &writer{
		Sink: s, partition: p, source: sourceOf(&p), next: -1,
		queues: map[device.Ref]*queue{}, changed: make(chan struct{}, 1),
	}
	if s.kind == device.KindMethod {
		w.caller = rand.Uint64() | 1
	}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	s.counters.open()
	return w, nil
}

// Close implements sinks.Sink.
func (s *Sink) Close() { s.counters.close() }

// sourceOf names a partition for the devices core. A sink or a topic that is deleted and created
// again gets another name, because its offsets start again. So does a partition that was set back.
func sourceOf(p *sinks.Partition) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%s\x00%x", p.Sink, p.SinkID, p.Topic, p.TopicID))
	if p.Setbacks > 0 {
		sum = sha256.Sum256(fmt.Append(sum[:], p.Setbacks))
	}
	return fmt.Sprintf("%s.%d", hex.EncodeToString(sum[:8]), p.Number)
}
