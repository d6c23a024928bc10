package topicapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sinks/rows"
)

// Manager works on the topics of a hub's log. Its errors wrap device.ErrNoObject for a topic that
// does not exist or is internal.
type Manager interface {
	Show(ctx context.Context, topic string) (Detail, error)
	// Exclusively calls edit while no other request changes a topic. Create, Set and Delete belong inside it.
	Exclusively(ctx context.Context, edit func(context.Context) error) error
	Create(ctx context.Context, topic string, c Change, by device.Audit) error
	Set(ctx context.Context, topic string, c Change, by device.Audit) error
	// Delete refuses a topic that is in use, unless force is true.
	Delete(ctx context.Context, topic string, force bool, by device.Audit) error
	// Port describes the Kafka port on which clients read a topic.
	Port(ctx context.Context, topic string) (Port, error)
	// OwnsGroup reports whether a consumer group belongs to a user.
	OwnsGroup(user, group string) bool
}

// Settings is the body of a request that creates or changes a topic. Empty members keep their
// value, or get the default.
type Settings struct {
	Partitions int32  `json:"partitions,omitempty"`
	Retention  string `json:"retention,omitempty"` // a duration, "forever" or "default"
	Size       string `json:"size,omitempty"`      // of all partitions together, or "unlimited"
	Compacted  bool   `json:"compacted,omitempty"` // only for a new topic
	History    string `json:"history,omitempty"`   // a duration, or "off"
	Tie        string `json:"tie,omitempty"`       // as group.ParseTie reads it
}

// Change is the parsed form of Settings. Zero members keep their value, or get the default.
type Change struct {
	Partitions int32
	Retention  time.Duration // positive, Forever or DefaultRetention
	Bytes      int64         // positive or Unlimited
	Compacted  bool
	History    time.Duration // positive or NoHistory
	Tie        string        // a valid text of a group.Tie, or group.Untied
}

// Special values of a Change.
const (
	Forever          time.Duration = -1
	DefaultRetention time.Duration = -2
	NoHistory        time.Duration = -1
	Unlimited        int64         = -1
)

// Detail is everything that the hub knows about a topic.
type Detail struct {
	Topic      string    `json:"topic"`
	Partitions int32     `json:"partitions"`
	Records    int64     `json:"records"`         // newest minus oldest offset, over all partitions
	Bytes      *int64    `json:"bytes,omitempty"` // on disk; nil if the log does not report it
	Newest     time.Time `json:"newest,omitzero"`
	Own        bool      `json:"own"` // only the hub writes to the topic
	Compacted  bool      `json:"compacted"`
	Retention  Retention `json:"retention"`
	History    string    `json:"history,omitempty"` // how long the history keeps the records; empty if it does not
	Tie        string    `json:"tie,omitempty"`
	Columns    []Column  `json:"columns"`
	Writers    []string  `json:"writers"` // "devices", "hub", "alarms", "pipeline NAME" or "route NAME"
	Readers    []Reader  `json:"readers"`
	Notes      []string  `json:"notes"`
	ETag       string    `json:"etag,omitempty"`

	Settings Change             `json:"-"`
	Resource *resource.Resource `json:"-"`

	pipelineNotes []string // those of Notes that name a pipeline
}

// NotePipeline adds a warning about a pipeline to the notes. Only users who may see pipelines get that note.
func (d *Detail) NotePipeline(name, warning string) {
	d.NoteOnPipelines(fmt.Sprintf("Warning for the pipeline %q: %s.", name, warning))
}

// NoteOnPipelines adds a note that only users who may see pipelines get.
func (d *Detail) NoteOnPipelines(note string) {
	d.pipelineNotes = append(d.pipelineNotes, note)
	d.Notes = append(d.Notes, note)
}

// hidePipelineNotes removes the notes of [Detail.NoteOnPipelines].
func (d *Detail) hidePipelineNotes() {
	d.Notes = slices.DeleteFunc(d.Notes, func(note string) bool { return slices.Contains(d.pipelineNotes, note) })
}

// Retention says how long a topic keeps its records.
type Retention struct {
	Time         string `json:"time"`         // a duration, "forever" or "unknown"
	Milliseconds int64  `json:"milliseconds"` // -1 for forever, 0 for unknown
	Default      bool   `json:"default"`      // the topic follows the log's retention
	Bytes        int64  `json:"bytes,omitempty"`
}

// Column is a column of a topic's rows.
type Column struct {
	rows.Column
	// Source is "query" if the hub knows the type without reading a record, and otherwise "records".
	Source string `json:"source"`
}

// The kinds of readers.
const (
	GroupReader    = "group"
	PipelineReader = "pipeline"
	SinkReader     = "sink"
	RuleReader     = "alarm-rule"
)

// Reader is a consumer group, pipeline, sink or alarm rule that reads a topic.
type Reader struct {
	Kind  string `json:"kind"`
	Name  string `json:"name"`
	State string `json:"state"`
	Lag   *int64 `json:"lag,omitempty"` // unread records; nil if unknown
}

// Port is a Kafka port on which clients can read the hub's topics.
type Port struct {
	Bootstrap []string
	TLS       bool
	CA        string // PEM; empty if clients need no CA file
	// Mechanism is the SASL mechanism that the port requires, or empty if some anonymous clients can read.
	Mechanism string
	// Embedded is true if the port belongs to gemello's own log, which accepts the hub's users.
	Embedded bool
	// Separate is true if the log runs in another process than the node.
	Separate bool
	// LocalOnly is true if only clients on the node's machine can reach the port.
	LocalOnly bool

	// Corrected is true if a pipeline writes newer versions of the topic's rows.
	Corrected bool
	// Upserts is true if a sink writes a table to the topic as upserts.
	Upserts bool
}
