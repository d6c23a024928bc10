package router

import (
	"context"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Rights decides who may use which topic.
type Rights interface {
	// Admit verifies a user's secret, and returns the rights of a user or device for one connection. The
	// error wraps ingest.ErrUnauthorized if the client is refused. If the user's secret is rotated or the
	// user is deleted before [Grant.Release], Admit's caller is told through revoked, which does not block.
	Admit(ctx context.Context, h *bus.Hello, revoked func()) (Grant, error)
	// Lookup returns the current rights of a user or device that need not be connected. The error wraps
	// ingest.ErrUnauthorized only if the user or device is known not to exist. clientID is empty if the
	// caller asks for all clients of a shared login.
	Lookup(ctx context.Context, who bus.Principal, clientID string) (Grant, error)
}

// Grant holds the rights of a user or device. It follows changes of rules, roles and tags until it is
// released. Its methods are called for every message, so they neither block nor allocate.
type Grant interface {
	// MayPublish lists a refusal if the answer is no. A disabled device may publish nothing.
	MayPublish(topic string) bool
	// MayRead reports whether the client may read a message. The answer can depend on the message's
	// topic, publisher and time.
	MayRead(m *bus.Message) bool
	// Undecided reports that the client's group of devices is unknown for now, or that the rights depend on
	// a client ID that Lookup did not get. The other methods then refuse what they might otherwise allow.
	Undecided() bool
	// Disabled reports that the client is a disabled device, which has no rights until it is enabled again.
	Disabled() bool
	// Subscribed lists a refusal if a valid filter matches no topic that the client may read.
	Subscribed(filter string)
	// Generation differs between two users or devices that had the same name one after the other. It does
	// not change with a new secret or key.
	Generation() string
	Release()
}
