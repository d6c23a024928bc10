package router

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Options configure a Router. The fields up to Rights are required.
type Options struct {
	Log   *eventlog.Log
	Topic eventlog.TopicInfo // the broker's log, which has one partition
	State *state.State       // belongs to the Router from now on
	// Process names this Router among all that have ever used the log.
	Process string
	// Alive reports whether the Router of another process may still be running. It must not block.
	Alive  func(process string) bool
	Rights Rights

	// Leader reports whether this node reports what all nodes notice, such as a message that was not
	// retained. If it is nil, the node does.
	Leader func() bool
	// Refused, if not nil, receives what a limit has refused. It must not block.
	Refused func(ingest.Refusal)
	// OrphanedWill, if not nil, stores the will of a killed node's device as telemetry.
	OrphanedWill func(ctx context.Context, who bus.Principal, generation string, will *bus.Will)
	// LoginWill, if not nil, passes the will of a shared login's client to the sensor rules. It may block.
	LoginWill func(generation string, will *bus.Message)
	// Lost, if not nil, learns that retention has deleted messages of a connected client. It must not block.
	Lost func(session state.Key)
	// Grown, if not nil, is called whenever the log has grown by a sixteenth of its size. It must not block.
	Grown func()
	// SaveWanted, if not nil, is called when any node asks for a save. It must not block.
	SaveWanted func()

	// LogBytes is the size at which retention deletes records from the log. Default 1 GiB.
	LogBytes int64
	// CacheBytes bounds the cached messages, and half as much may wait to be written. Default 16 MiB.
	CacheBytes int64
	// SubscriptionBytes bounds the subscriptions of this node's clients. Default 64 MiB.
	SubscriptionBytes int64
	// HandoverTime is how long a client waits for the node of its previous connection. Default 3 s.
	HandoverTime time.Duration

	Pools  *share.Registry // may be nil
	Logger *slog.Logger    // nil discards
	// Metrics are shared by Routers that follow each other. If it is nil, New registers new metrics with
	// Registerer, which may be nil too.
	Metrics    *Metrics
	Registerer prometheus.Registerer
	Now        func() time.Time // nil is time.Now
}

func (o *Options) ensureDefaults() {
	o.LogBytes = cmp.Or(o.LogBytes, 1<<30)
	o.CacheBytes = cmp.Or(o.CacheBytes, 16<<20)
	o.SubscriptionBytes = cmp.Or(o.SubscriptionBytes, 64<<20)
	o.HandoverTime = cmp.Or(o.HandoverTime, 3*time.Second)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Metrics == nil {
		o.Metrics = NewMetrics(o.Registerer)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
}

// Limits for one client.
const (
	// MaxWindow is the number of messages that may wait for a subscriber's acknowledgement.
	MaxWindow = 1024
	// MaxUserSubscriptions and MaxDeviceSubscriptions count the subscriptions of one session. A home
	// automation server has several for each entity.
	MaxUserSubscriptions   = 10_000
	MaxDeviceSubscriptions = 1000
	// MaxFilterBytes bounds a persistent session's filters, so that the session fits into one record.
	MaxFilterBytes = 720 << 10
	// MaxGroupMembers counts the sessions in one share group.
	MaxGroupMembers = 256
	// MaxSharedSubscriptions counts the shared subscriptions of one session.
	MaxSharedSubscriptions = 100
)

// WillGrace is how long a client has to connect again if its node was killed or stopped, before its will
// is published.
const WillGrace = 10 * time.Second
