package rest

import (
	"context"

	"github.com/gemello/gemello/internal/users"
)

// GroupUse declares how an operation applies the group of a user who is limited to some devices.
type GroupUse uint8

// The ways to apply a group.
const (
	// Closed refuses limited users. It is the zero value, so a new operation reveals nothing by mistake.
	Closed GroupUse = iota
	// NoDevices is for an operation that neither changes, names nor counts devices.
	NoDevices
	// PathDevice is for an operation on the device that the segment {device} names. The handler runs
	// only while that device is in the group.
	PathDevice
	// Filtered is for an operation whose handler applies [Call.Group].
	Filtered
)

// Route is one operation of the admin API, as a package other than api declares it.
type Route struct {
	Method string
	// Path is relative to /api/v1, such as "sinks/{sink}". A segment in braces matches any text,
	// and the handler finds the first segment in Call.Path[2]. The user must be allowed to read the
	// topic that a segment {topic} names.
	Path string
	// Name labels the operation in the metrics.
	Name string
	// Right is checked before Handle is called.
	Right users.Right
	// Group says how the operation treats a user who is limited to some devices.
	Group GroupUse
	// Topic, if set, returns a topic that the user must also be allowed to read. The session of any
	// other user does not list the operation.
	Topic func() string
	// Missing makes the path return 501, because the node lacks the handler's dependency.
	Missing bool
	// OnGateway makes a feature's route work on an edge gateway too. Without it, a gateway returns 501
	// and tells the client to ask the hub.
	OnGateway bool
	// Edits says that the route changes resources. The handler's context then has a resource.Request with the
	// call's conditions, and the response gets the request's effects. The handler must honor a dry run.
	Edits  bool
	Handle func(context.Context, *Call) error
}
