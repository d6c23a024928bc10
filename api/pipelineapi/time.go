package pipelineapi

import (
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
)

// PipelineTime is where a pipeline stands in event time: the clocks of its partitions, and its
// windows over all of them.
type PipelineTime struct {
	Now time.Time `json:"now"` // the node's clock
	TimeStep
	Policies   TimePolicies    `json:"policies"`
	Partitions []PartitionTime `json:"partitions"`
	// Steps are there for several queries with windows; the first is the one above.
	Steps []TimeStep `json:"steps,omitempty"`
	// Sample has the newest of the records that are sampled while somebody asks.
	Sample []SampledRecord `json:"sample"`
}

// TimeStep is one query with windows.
type TimeStep struct {
	Name       string       `json:"name,omitempty"`
	Size       string       `json:"size,omitempty"` // in seconds, such as 60s
	Hop        string       `json:"hop,omitempty"`
	Partitions int          `json:"partitions,omitempty"` // that close its windows
	Windows    []TimeWindow `json:"windows"`
	// Months is the length of a window of months or years, for which Size is only an upper bound.
	Months int `json:"months,omitempty"`
	// Ends has consecutive window ends around the watermark, if the windows can differ in length.
	Ends []time.Time `json:"ends,omitempty"`
}

// TimePolicies are the tolerances of a pipeline. They count for records with times of their own.
type TimePolicies struct {
	Late       string `json:"late,omitempty"`
	OutOfOrder string `json:"outOfOrder,omitempty"`
	Early      string `json:"early,omitempty"`
}

// PartitionTime has the clocks of one partition, and what became of its records since its
// owner has it.
type PartitionTime struct {
	Source    string    `json:"source,omitempty"` // topic, where there are several
	Partition int32     `json:"partition"`
	Arrival   time.Time `json:"arrival,omitzero"`
	Newest    time.Time `json:"newest,omitzero"` // event
	Watermark time.Time `json:"watermark,omitzero"`
	Lag       int64     `json:"lag"` // records that it has yet to read
	In        int64     `json:"in"`
	Out       int64     `json:"out"` // rows
	Adjusted  int64     `json:"adjusted"`
	Dropped   int64     `json:"dropped"` // or put aside
}

// TimeWindow is a window over all partitions.
type TimeWindow struct {
	End     time.Time `json:"end"`
	Start   time.Time `json:"start"`
	Closed  bool      `json:"closed"`
	Partial bool      `json:"partial,omitempty"` // it began before the pipeline did
	Records int64     `json:"records"`
	Keys    *int64    `json:"keys,omitempty"` // groups; absent: not counted
	Rows    *int64    `json:"rows,omitempty"` // of a closed one
}

// SampledRecord is a record with what became of it.
type SampledRecord struct {
	Event     time.Time `json:"event"` // its own time
	Arrival   time.Time `json:"arrival"`
	Key       string    `json:"key"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	Ruling    string    `json:"ruling"`           // in_time, accepted, adjusted, dropped, side_output
	Reason    string    `json:"reason,omitempty"` // late, out_of_order, early, past_grace
}

func (a *handlers) pipelineTime(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	t, err := a.Pipelines.Time(ctx, name)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(t))
}

func (a *handlers) getPipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	p, err := a.Pipelines.Get(ctx, name)
	if err != nil {
		return err
	}
	rest.SetETag(c.W.Header(), p.ETag)
	return c.Reply(http.StatusOK, rest.Marshal(p))
}
