package api

import (
	"context"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// Errors that a Hub and the other dependencies return, besides those of package device. The table
// in package rest maps them to responses.
var (
	ErrConflict = rest.ErrConflict
	ErrSQL      = rest.ErrSQL
)

// Hub is the device hub as the API needs it. Its methods may be called from any
// goroutine, block until the log has the change and it is applied, and return
// errors that wrap those of package device or of this one. Keys in identities
// are sealed in both directions.
type Hub interface {
	// Identity returns one device or module, or ErrNotFound or ErrModuleNotFound.
	Identity(ctx context.Context, ref device.Ref) (device.Entry, error)
	// Modules returns the modules of a device in order of id, or ErrNotFound.
	Modules(ctx context.Context, deviceID string) ([]device.Entry, error)
	// Identities returns up to limit devices in the order of their ids, from
	// the first id above after on. Fewer than limit means that there are no more.
	Identities(ctx context.Context, after string, limit int) ([]device.Entry, error)
	// PutIdentity creates or updates a device or module by the rules of
	// device.Change.
	PutIdentity(ctx context.Context, c device.Change) (device.Entry, error)
	// DeleteIdentity deletes a module, or a device with its modules, and the
	// twins; ifMatch is "", "*" or an etag.
	DeleteIdentity(ctx context.Context, ref device.Ref, ifMatch string, a device.Audit) error
	// Twin returns a device or module with its twin.
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	// PatchTwin changes tags and desired properties; the device is told of it.
	PatchTwin(ctx context.Context, c device.TwinChange) (device.Document, error)
	// Statistics counts devices.
	Statistics(ctx context.Context) (device.Statistics, error)
}

// Policies finds shared access policies. It must not block.
type Policies interface {
	Policy(name string) (credential.Policy, bool)
}

// Health tells how the components of the node fare.
type Health interface {
	Components() []Component
}

// Condition is the health of a component.
type Condition string

// The conditions of a component.
const (
	Available   Condition = "available"
	Degraded    Condition = "degraded"    // works, with a loss worth a look
	Unavailable Condition = "unavailable" // does not work
	Unknown     Condition = "unknown"
)

// Component is one part of the node.
type Component struct {
	Name   string    `json:"name"`
	State  Condition `json:"state"`
	Since  time.Time `json:"since,omitzero"`
	Cause  string    `json:"cause,omitempty"`  // in words
	Impact string    `json:"impact,omitempty"` // what does not work because of it
	Next   string    `json:"next,omitempty"`   // what to do about it
	// Detail replaces Cause for users who may read the hub. Anyone can read the other fields, so
	// text that may quote a record or another server's answer belongs here.
	Detail string `json:"-"`
	// Critical says that the node should get no traffic (readyz) while this
	// component is unavailable.
	Critical bool `json:"critical,omitempty"`
}

// Status is what GET /api/v1/status shows of the node.
type Status struct {
	Version   string            `json:"version"`
	Node      string            `json:"node"`
	Hub       string            `json:"hub"`
	Started   time.Time         `json:"started"`
	Hostnames []string          `json:"hostnames"`
	Listeners map[string]string `json:"listeners"` // name to address
	Devices   *DeviceCounts     `json:"devices,omitempty"`
	Topics    []TopicStatus     `json:"topics,omitempty"`
	Members   []MemberStatus    `json:"members,omitempty"`
	Cores     []CoreStatus      `json:"cores,omitempty"`
	Absent    []AbsentNode      `json:"absent,omitempty"`
	Bridges   []BridgeStatus    `json:"bridges,omitempty"`
	// NodeDevices counts the devices of this node alone.
	NodeDevices *NodeDevices `json:"nodeDevices,omitempty"`
	// GenericMQTT says that devices can sign in with their key and publish to their own topics.
	GenericMQTT bool `json:"genericMqtt,omitempty"`
	// Edge says that the node is an edge gateway.
	Edge bool `json:"edge,omitempty"`
	// Program and Data are what a command on the node's machine needs to reach this node: the name
	// or path of the binary, and the value of --data.
	Program string `json:"program,omitempty"`
	Data    string `json:"data,omitempty"`
	// Unknown says why a member is missing, by the member's name: "devices" or "topics".
	Unknown map[string]string `json:"unknown,omitempty"`
}

// DeviceCounts says how many devices a hub has.
type DeviceCounts struct {
	Total     int64 `json:"total"`
	Disabled  int64 `json:"disabled"`
	Connected int64 `json:"connected"`
}

// NodeDevices says how many devices and modules are connected to a node, and how many fit into its memory.
type NodeDevices struct {
	Connected int `json:"connected"`
	Limit     int `json:"limit"`
}

// TopicStatus is a topic with its extent.
type TopicStatus struct {
	Topic      string `json:"topic"`
	Partitions int32  `json:"partitions"`
	Records    int64  `json:"records"` // newest minus oldest offset, all partitions
}

// MemberStatus is a node of the cluster.
type MemberStatus struct {
	Node       string  `json:"node"`
	Address    string  `json:"address"`
	State      string  `json:"state"`
	Partitions []int32 `json:"partitions"`
}

// CoreStatus is one core on its partition.
type CoreStatus struct {
	Core      string    `json:"core"` // transactional id
	Topic     string    `json:"topic"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"` // next to read, committed
	Lag       int64     `json:"lag"`    // records
	Owner     string    `json:"owner,omitempty"`
	Committed time.Time `json:"committed,omitzero"`
	State     string    `json:"state"`
	Cause     string    `json:"cause,omitempty"`
}

// NodeStatus tells the state of the node.
type NodeStatus interface {
	Status(ctx context.Context) (Status, error)
}
