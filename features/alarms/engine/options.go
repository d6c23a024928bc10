package engine

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Rules is this node's copy of the stored rules.
type Rules interface {
	List() []alarm.Stored
	// Broken names the rules that this node cannot decode. The engine leaves those rules as they are.
	Broken() map[string]error
	// CatchUp returns when the copy has all changes that were stored before the call.
	CatchUp(ctx context.Context) error
}

// Registry tells whether the hub has accepted a request to create or delete a device.
type Registry interface {
	Verdicts(ctx context.Context, partition int32, requests []device.LoggedRequest) map[int64]device.Verdict
	Identity(ctx context.Context, ref device.Ref) (device.Entry, error)
}

// Options configure an [Engine]. A field is required unless its comment says what its zero value means.
type Options struct {
	Log        *eventlog.Log
	Hub        string
	Partitions int32 // of the device log
	Rules      Rules
	// RulesChanged returns a channel that is closed when the rules may have changed.
	RulesChanged func() <-chan struct{}
	Registry     Registry
	// Disabled reports for each device whether it is disabled. With an error, it may report some devices. If
	// Disabled is nil, only a change in the device log disables a device.
	Disabled func(ctx context.Context, deviceIDs []string) (map[string]tracker.Enablement, error)
	// GatewayOf returns the device that speaks for a sensor, or "". If it is nil, the hub has no sensors.
	GatewayOf func(deviceID string) string
	// Latest returns the next devices and modules of a partition with their latest values, or none at the end.
	// If Latest is nil, rules start without values.
	Latest func(ctx context.Context, partition int32, after device.Ref) ([]latest.Row, error)
	// Twins may be nil if no rule reads twins, selects devices, or watches devices for silence.
	Twins *twinfeed.Keeper
	// EnsureTopics creates the topic of events and the topic of state, and returns the name of the first.
	EnsureTopics func(context.Context) (events string, err error)

	// Owns reports whether this node should run the rules. If Owns is nil, no other process can run them.
	Owns func() bool
	// AskOwner passes a request to [Engine.Calls] on the node that should run the rules. It may be nil if Owns is.
	AskOwner nodecall.Target
	// Trouble returns why the node cannot store messages. If Trouble is nil, the node always can.
	Trouble func() error

	// MaxBytes limits the memory for alarms. 0 means no limit.
	MaxBytes int64
	// BufferBytes is how much is fetched ahead. The default is 4 MiB.
	BufferBytes int
	// Now returns the time of the clock that stamps records. The default is the log's clock.
	Now        func() time.Time
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing

	Faults Faults

	// Groups finds the devices of limited users. If it is nil, the view of a group is unavailable.
	Groups group.Finder
}

// Faults break the engine's guarantees on purpose, so that a fault test can show that it notices.
type Faults struct {
	// DropState leaves the records of alarms out of each commit. The next owner then raises the active
	// alarms again, and never clears the others.
	DropState bool
	// EventsOutsideTransaction commits events at once, and the state and the positions that belong to them
	// some seconds later. After a crash in between, the next owner repeats the events.
	EventsOutsideTransaction bool
	// BeforeCommit and AfterCommit may be nil. An error ends the term as a crash would.
	BeforeCommit, AfterCommit func(events []alarm.Event) error
}
