package pipelineapi

import (
	"context"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql/graph"
	"github.com/gemello/gemello/sql/pipeline"
)

// Pipelines is the stream processor as the admin API needs it.
type Pipelines interface {
	List(ctx context.Context) ([]Pipeline, error)
	Get(ctx context.Context, name string) (Pipeline, error)
	// Time tells how far a pipeline has come in event time. It may be asked often.
	Time(ctx context.Context, name string) (PipelineTime, error)
	// Apply creates or changes pipelines, all or none. It wraps rest.ErrSQL when a query is
	// invalid, and pipeline.ErrDefinition when the query and the settings contradict each
	// other; the text of the error names the place. It returns when the pipelines read what
	// is sent next. The list is empty after a dry run, and for an unchanged pipeline of a folder.
	Apply(ctx context.Context, defs []pipeline.Definition, o ApplyOptions, a device.Audit) ([]Pipeline, error)
	// Resume lets a suspended pipeline go on where it has stopped.
	Resume(ctx context.Context, name string, a device.Audit) (Pipeline, error)
	Delete(ctx context.Context, name string, a device.Audit) error
	// Check says what Apply would do. It changes nothing.
	Check(ctx context.Context, d pipeline.Definition) (PipelineCheck, error)
	// Fields lists the fields of the recent records of a source: "devices" or a topic. If senders is
	// not nil, the messages of the devices for which it returns false are left out.
	Fields(ctx context.Context, source string, format pipeline.Payload, senders func(deviceID string, arrival time.Time) bool) (SourceFields, error)
	// Explain says how the pipeline is computed and where it stands.
	Explain(ctx context.Context, name string) (Explanation, error)
	// Try runs a definition over the records of its sources since a time. It changes nothing.
	Try(ctx context.Context, d pipeline.Definition, since time.Time) (Trial, error)
	// TryEvents tells the same as it comes. What is too much is cut. The error is that of
	// tell.
	TryEvents(ctx context.Context, d pipeline.Definition, since time.Time, tell func(TrialEvent) error) (TrialEnd, error)
	// Why says how the result row of a group key and window end came about, or
	// why there is none (yet).
	Why(ctx context.Context, name, key string, end time.Time) (Explanation, error)
}

// Pipeline is a pipeline with its state.
type Pipeline struct {
	PipelineSpec
	ETag    string   `json:"-"` // only in the answer of Get
	ID      string   `json:"id,omitempty"`
	Source  string   `json:"source,omitempty"`  // the first topic read from
	Sources []string `json:"sources,omitempty"` // all topics read from, if there are several
	Into    []string `json:"into,omitempty"`    // topics written to
	State   string   `json:"state"`             // running, starting, waiting, suspended, catching-up or switching
	Cause   string   `json:"cause,omitempty"`   // why it does not run
	// Remarks say what is probably not meant although it runs, with counts.
	Remarks []string `json:"remarks,omitempty"`
	// Problems has each cause that needs attention once, the worst first.
	Problems   []warning.Problem   `json:"problems,omitempty"`
	Partitions []PipelinePartition `json:"partitions,omitempty"`
	CatchUp    *PipelineCatchUp    `json:"catchUp,omitempty"`    // while the state is catching-up
	Switch     *PipelineSwitch     `json:"switch,omitempty"`     // of the newest edit
	Backfilled bool                `json:"backfilled,omitempty"` // it was started in the past
	// Skipped is the sum over the partitions.
	Skipped int64 `json:"skipped,omitempty"`
	// SnapshotBytes is the size of the copies of its state in the log.
	SnapshotBytes int64 `json:"snapshotBytes,omitempty"`
	// Repairs is nil if the pipeline has had nothing to repair.
	Repairs *RepairStatus `json:"repairs,omitempty"`
	// Doubts has the doubtful windows of its result tables, apart from those that the owner has accepted.
	Doubts []DoubtfulWindows `json:"doubts,omitempty"`
	// AwaitsAccept says that a restore has put rows without windows in doubt, or the state of actors. Remarks has the text.
	AwaitsAccept bool `json:"awaitsAccept,omitempty"`
	// Changes, Starts and WarningDetails are only in the answer of Apply. Remarks has the warnings as text.
	Changes        []string           `json:"changes,omitempty"`
	Starts         []PipelineStart    `json:"starts,omitempty"`
	WarningDetails []pipeline.Warning `json:"warningDetails,omitempty"`
}

// PipelineStart says where a pipeline that was just applied begins to read one of its sources.
type PipelineStart struct {
	Source string `json:"source"` // topic
	At     string `json:"at"`     // present, oldest, position, past, continue, switch or unknown
	Text   string `json:"text"`   // the same for people
}

// Trial is what a pipeline would have made of records.
type Trial struct {
	Outputs []TrialOutput  `json:"outputs"`
	Refused []Refusal      `json:"refused"` // records that would be dead letters
	Late    []Refusal      `json:"late"`    // records that a policy would put aside
	Logs    []ActorLogLine `json:"logs,omitempty"`

	WarningDetails []pipeline.Warning `json:"warningDetails,omitempty"`
}

// ActorLogLine is what an actor has printed with console.log in a trial.
type ActorLogLine struct {
	Actor string `json:"actor"`
	Key   string `json:"key"` // as JSON
	Time  string `json:"time"`
	Text  string `json:"text"`
}

// TrialOutput has the rows of one output in their order.
type TrialOutput struct {
	Topic string     `json:"topic"`
	Rows  []TrialRow `json:"rows"`
	More  int        `json:"more,omitempty"` // rows that are left out
}

// TrialRow is a row with its key.
type TrialRow struct {
	Key   string          `json:"key"`
	Value json.RawMessage `json:"value"`
}

// Refusal says why a record is in no result.
type Refusal struct {
	Reason string `json:"reason"`
	Detail string `json:"detail,omitempty"`
	Source string `json:"source"`
	Key    string `json:"key,omitempty"`
	Events int    `json:"events,omitempty"` // how many rejected events of one record this stands for, if several
}

// PipelinePartition is where a pipeline stands in one partition.
type PipelinePartition struct {
	Source      string    `json:"source,omitempty"` // topic; groups over several partitions have the hub's shuffle topic, too
	Partition   int32     `json:"partition"`
	Offset      int64     `json:"offset"` // next to read
	Lag         int64     `json:"lag"`    // records
	Watermark   time.Time `json:"watermark,omitzero"`
	OpenWindows int64     `json:"openWindows"`
	Keys        int64     `json:"keys"`
	Late        int64     `json:"late"`
	DeadLetters int64     `json:"deadLetters"`
	KeyMismatch int64     `json:"keyMismatch"`          // records with another key than their group's
	Duplicates  int64     `json:"duplicates,omitempty"` // records that DEDUPLICATE BY has dropped
	Tombstones  int64     `json:"tombstones,omitempty"` // records with a key and without a value, which were skipped
	StartOffset int64     `json:"startOffset"`          // first offset that the pipeline reads
	Skipped     int64     `json:"skipped"`              // records that were lost to it while it was suspended or behind
}

// Explanation is an answer for people, with the same facts for programs.
type Explanation struct {
	Text   string          `json:"text"`
	Detail json.RawMessage `json:"detail,omitempty"`
	Graph  *graph.Graph    `json:"graph,omitempty"` // only in the answer of Explain
}
