package pipelineapi

import (
	"cmp"
	"fmt"

	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// PipelineSpec is a pipeline.Definition in requests and answers. Spans are text in Go's
// form, which clients have parsers for; "" means the default.
type PipelineSpec struct {
	Name         string `json:"name"`
	Query        string `json:"query"`
	Late         string `json:"late,omitempty"`
	OutOfOrder   string `json:"outOfOrder,omitempty"`
	Early        string `json:"early,omitempty"`
	OnLate       string `json:"onLate,omitempty"`
	OnOutOfOrder string `json:"onOutOfOrder,omitempty"`
	OnEarly      string `json:"onEarly,omitempty"`
	Grace        string `json:"grace,omitempty"`
	Repair       string `json:"repair,omitempty"`
	SoFar        bool   `json:"soFar,omitempty"`
	StateTTL     string `json:"stateTtl,omitempty"`
	Key          string `json:"key,omitempty"`
	Arrival      string `json:"arrival,omitempty"`

	ShufflePartitions int `json:"shufflePartitions,omitempty"`

	Inputs  pipeline.Names `json:"inputs,omitempty"`
	Outputs pipeline.Names `json:"outputs,omitempty"`

	Functions  pipeline.Functions  `json:"functions,omitempty"`
	References pipeline.References `json:"references,omitempty"`

	Format    pipeline.Format  `json:"format,omitempty"`
	Delimiter string           `json:"delimiter,omitempty"`
	Header    pipeline.Header  `json:"header,omitempty"`
	Columns   pipeline.Columns `json:"columns,omitempty"`
	Proto     pipeline.Source  `json:"proto,omitempty"`
	Message   string           `json:"message,omitempty"`
	Precision string           `json:"precision,omitempty"`
	Decoder   pipeline.Source  `json:"decoder,omitempty"`
	Schema    pipeline.Source  `json:"schema,omitempty"`
	Registry  string           `json:"registry,omitempty"`
}

// SpecOf is a definition as requests and answers have it.
func SpecOf(d *pipeline.Definition) PipelineSpec {
	s := PipelineSpec{
		Name: d.Name, Query: d.Query,
		Late: d.Late.Duration().String(), OutOfOrder: d.OutOfOrder.Duration().String(), Early: d.Early.Duration().String(),
		OnLate: d.OnLate, OnOutOfOrder: d.OnOutOfOrder, OnEarly: d.OnEarly, Key: d.Key, Arrival: d.Arrival,
		Inputs: d.Inputs, Outputs: d.Outputs, Functions: d.Functions, References: d.References,
		Format: d.Format, Delimiter: d.Delimiter, Header: d.Header, Columns: d.Columns,
		Proto: d.Proto, Message: d.Message, Precision: d.Precision, Decoder: d.Decoder, Schema: d.Schema, Registry: d.Registry,
		ShufflePartitions: d.ShufflePartitions, SoFar: d.SoFar,
	}
	if d.Grace != 0 {
		s.Grace = d.Grace.Duration().String()
	}
	if d.Repair != 0 {
		s.Repair = d.Repair.Duration().String()
	}
	if d.StateTTL != 0 {
		s.StateTTL = d.StateTTL.Duration().String()
	}
	return s
}

// Payload returns the settings that say how payloads are read.
func (s *PipelineSpec) Payload() pipeline.Payload {
	return pipeline.Payload{
		Format: s.Format, Delimiter: s.Delimiter, Header: s.Header, Columns: s.Columns,
		Proto: s.Proto, Message: s.Message, Precision: s.Precision, Decoder: s.Decoder, Schema: s.Schema, Registry: s.Registry,
	}
}

// pipelineBody takes the keys of the configuration, too: who sends a part of the file
// would lose them without a word.
type pipelineBody struct {
	PipelineSpec
	Delay string `json:"delay"` // answers have late and outOfOrder instead

	FileOutOfOrder   string `json:"out_of_order"`
	FileOnLate       string `json:"on_late"`
	FileOnOutOfOrder string `json:"on_out_of_order"`
	FileStateTTL     string `json:"state_ttl"`
	FileOnEarly      string `json:"on_early"`

	FileSoFar             bool `json:"so_far"`
	FileShufflePartitions int  `json:"shuffle_partitions"`
}

// definition is the way back from SpecOf; what the body leaves out has its default.
func (b *pipelineBody) definition() (pipeline.Definition, *pipeline.Error) {
	d := pipeline.Default()
	d.Name, d.Query, d.Inputs, d.Outputs = b.Name, b.Query, b.Inputs, b.Outputs
	d.Functions, d.References = b.Functions, b.References
	d.Format, d.Delimiter, d.Header, d.Columns = b.Format, b.Delimiter, b.Header, b.Columns
	d.Proto, d.Message, d.Precision, d.Decoder = b.Proto, b.Message, b.Precision, b.Decoder
	d.Schema, d.Registry = b.Schema, b.Registry
	d.OnLate = cmp.Or(b.OnLate, b.FileOnLate, d.OnLate)
	d.OnOutOfOrder = cmp.Or(b.OnOutOfOrder, b.FileOnOutOfOrder, d.OnOutOfOrder)
	d.OnEarly = cmp.Or(b.OnEarly, b.FileOnEarly, d.OnEarly)
	d.ShufflePartitions = cmp.Or(b.ShufflePartitions, b.FileShufflePartitions)
	d.SoFar = b.SoFar || b.FileSoFar
	d.Key, d.Arrival = cmp.Or(b.Key, d.Key), cmp.Or(b.Arrival, d.Arrival)
	given := map[string]bool{}
	for _, s := range []struct {
		key, text string
		to        *windows.Tick
	}{
		{"late", b.Late, &d.Late}, {"out_of_order", cmp.Or(b.OutOfOrder, b.FileOutOfOrder), &d.OutOfOrder},
		{"early", b.Early, &d.Early}, {"grace", b.Grace, &d.Grace}, {"state_ttl", cmp.Or(b.StateTTL, b.FileStateTTL), &d.StateTTL},
		{"repair", b.Repair, &d.Repair},
	} {
		if s.text == "" {
			continue
		}
		span, err := duration.Parse(s.text)
		if err != nil {
			return d, &pipeline.Error{Key: s.key, Value: s.text, Allowed: err.Error()}
		}
		*s.to, given[s.key] = windows.Ticks(span), true
	}
	d.Delay = b.Delay
	wrong := d.ExpandDelay(func(key string) bool { return given[key] })
	return d, wrong
}

// member is what the body calls a setting.
func (b *pipelineBody) member(key string) string {
	switch {
	case key == "out_of_order" && b.OutOfOrder != "":
		return "outOfOrder"
	case key == "state_ttl" && b.StateTTL != "":
		return "stateTtl"
	case key == "so_far" && b.SoFar:
		return "soFar"
	case key == "on_late" && b.OnLate != "":
		return "onLate"
	case key == "on_out_of_order" && b.OnOutOfOrder != "":
		return "onOutOfOrder"
	case key == "on_early" && b.OnEarly != "":
		return "onEarly"
	case key == "shuffle_partitions" && b.ShufflePartitions != 0:
		return "shufflePartitions"
	}
	return key
}

// definitions are the pipelines of a request, which may be applied together.
func definitions(bodies []pipelineBody) ([]pipeline.Definition, error) {
	refused := func(i int, e *pipeline.Error) error {
		e.Key = bodies[i].member(e.Key)
		return fmt.Errorf("pipeline %.70q: %w", bodies[i].Name, e)
	}
	defs := make([]pipeline.Definition, len(bodies))
	for i := range bodies {
		var e *pipeline.Error
		if defs[i], e = bodies[i].definition(); e != nil {
			return nil, refused(i, e)
		}
	}
	if i, e := pipeline.ValidateAll(defs); e != nil {
		return nil, refused(i, e)
	}
	for i := range defs {
		d := &defs[i]
		if err := cmp.Or(sql.CheckPatterns(d.Query), protoschema.CheckCost(string(d.Proto))); err != nil {
			return nil, fmt.Errorf("pipeline %q: %w%.0w", d.Name, err, pipeline.ErrDefinition)
		}
	}
	return defs, nil
}
