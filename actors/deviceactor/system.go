package deviceactor

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
)

// Mailboxes carries messages to the actors of this process, and activates an actor for its first message.
// An entity is the text of a device.Ref. Package cluster implements the interface.
type Mailboxes interface {
	Request(ctx context.Context, entity string, m any) (any, error)
	Send(entity string, m any) error
	// Notify is like Send, but activates no actor.
	Notify(entity string, m any) error
}

// Owners knows which process owns each partition, and carries messages to the other processes.
type Owners interface {
	// Here reports whether this process owns a partition.
	Here(p int32) bool
	// Live reports whether a process is a member of the hub.
	Live(process string) bool
	// HasSteppedAside reports whether this process is on the losing side of a network cut.
	HasSteppedAside() bool

	// Ask sends a request to the owner of a partition, which may be this process, and returns the reply.
	Ask(ctx context.Context, p int32, m any) (any, error)
	// TellOwner sends a message to the owner of a partition. It does not block.
	TellOwner(p int32, m any) error
	// TellProcess sends a message in the name of a partition's owner. It does not block.
	TellProcess(process string, p int32, m any) error
}

// Options are all that the device actors need from their node. Only Owners, Pools and Registerer may be nil.
type Options struct {
	Registry  *registry.Registry
	Mailboxes Mailboxes
	Owners    Owners      // nil: this process is alone, and owns all partitions
	Codec     *wire.Codec // must know [Messages]

	Node    string // the node's name, for errors
	Process string // this run of the node, as session IDs name it

	// CommandLock is how long a delivered command stays locked for its session.
	CommandLock time.Duration
	// MoveWithin is how long a message waits for the owner of a partition that is moving.
	MoveWithin time.Duration
	// DeviceLimit returns how many devices and modules may be connected, given how many are. It must not block.
	DeviceLimit func(connected int) int
	// TopicsReady returns why methods cannot be called on MQTT topics, or nil.
	TopicsReady func() error

	Now        func() time.Time
	Logger     *slog.Logger
	Pools      *share.Registry
	Registerer prometheus.Registerer
}

// System is what the device actors of one process share. Its own methods are for the node, which passes on
// the cores' notices, the messages of other processes and the moves of partitions. It is safe for concurrent use.
type System struct {
	Connections *Connections
	Caller      *Caller

	// See [Options] for these fields.
	registry    *registry.Registry
	mailboxes   Mailboxes
	owners      Owners
	codec       *wire.Codec
	node        string
	process     string
	commandLock time.Duration
	moveWithin  time.Duration
	now         func() time.Time
	logger      *slog.Logger

	ctx        context.Context // ends when the node stops
	metrics    *methodMetrics
	methodBase uint64        // a random start for the IDs of method calls
	methodSeq  atomic.Uint64 // calls so far
	underWay   methodsUnderWay
	gatherings gatherings
}

// New returns a system without actors or connections. Its retries and other background work end with ctx.
func New(ctx context.Context, o Options) *System {
	var base [8]byte
	rand.Read(base[:])

	sys := &System{
		registry: o.Registry, mailboxes: o.Mailboxes, owners: o.Owners, codec: o.Codec,
		node: o.Node, process: o.Process, commandLock: o.CommandLock, moveWithin: o.MoveWithin,
		now: o.Now, logger: o.Logger,

		ctx:        ctx,
		metrics:    newMethodMetrics(o.Registerer),
		methodBase: binary.BigEndian.Uint64(base[:]),
		gatherings: gatherings{of: map[int32]*gathering{}},
	}
	sys.Caller = &Caller{system: sys, topicsReady: o.TopicsReady, methodBytes: newMethodPool(o.Pools)}

	sys.Connections = &Connections{
		system:      sys,
		limit:       o.DeviceLimit,
		byPartition: map[int32]any{},
		telling:     map[int32]context.CancelFunc{},
	}
	sys.Connections.registerDeviceLimit(o.Registerer)
	return sys
}

// alive reports whether the process of a session is a member.
func (sys *System) alive(session string) bool {
	return sys.owners == nil || sys.owners.Live(registry.ProcessOf(session))
}

// has reports whether this process has the partition of a device.
func (sys *System) has(ref device.Ref) bool {
	return sys.owners == nil || sys.owners.Here(sys.registry.PartitionOf(ref.Device))
}
