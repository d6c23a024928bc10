package trial

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid"
)

// Result is what a pipeline made of its records.
type Result struct {
	// Outputs are the rows of each output in their order. An output without rows is
	// there, too.
	Outputs map[string][]Row
	// Refused are what would go to the dead letters, Late what policies put aside.
	Refused, Late []Refusal
	// Remarks explain the records and values that were not used as they were sent, however few they are.
	Remarks []string
	// Logs are the first lines that actors have printed.
	Logs []LogLine

	definition pipelines.Definition
	sources    []*source
	tables     []*pipelines.ActorTable
	logged     int
	queries    []*sql.Query
}

// Row is one row of an output.
type Row struct {
	Key, Value []byte
	// Revision counts the rows of the same window and key before this one, which late
	// records have changed.
	Revision int
	// Label is the rowid.Header of the row of a window.
	Label []byte
	// Written is the time of the trial's clock; see [Options.Live].
	Written windows.Tick
}

// Refusal is a record, or a row, that was put aside.
type Refusal struct {
	Reason string `json:"reason"`
	Detail string `json:"detail"`
	Source string `json:"source"`
	Event  int    `json:"event"`  // of several in the record, from 1
	Events int    `json:"events"` // how many rejected events a summary stands for; 0: it is no summary
	Key    string `json:"key"`
	// EventTime is the time that a late record has itself.
	EventTime string `json:"eventTime"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`

	// Record is its index among those that the source was given. A window that failed names the
	// record that closed it.
	Record int `json:"-"`
}

// OfStage reports whether a row between two stages was put aside, rather than a record of a source.
func (f *Refusal) OfStage() bool { return f.Source == shuffleTopic }

// remarks explains what all cores have counted. Their clock stands still, so they forget nothing.
func (r *run) remarks() []string {
	var all remark.Tally
	r.eachCore(func(c *pipelines.Core) { all.Merge(c.Remarks(Start)[r.o.Definition.Name]) })
	if len(all.Counts) == 0 {
		return nil
	}
	queries, _ := pipelines.Compile(&r.o.Definition, true) // the run has compiled the same definition
	return all.LinesWith("", pipelines.RemediesOf(&r.o.Definition, queries, nil))
}

// add takes over the outputs of a core, whose buffers are used again.
func (r *Result) add(e *partition.Effects, now windows.Tick) error {
	text := make([]byte, 0, e.Bytes())
	keep := func(b []byte) []byte {
		from := len(text)
		text = append(text, b...)
		return text[from:len(text):len(text)]
	}
	for i := range e.Len() {
		out := e.Output(i)
		if out.Topic == shuffleTopic {
			continue
		}
		if out.Topic == deadLetterTopic || out.Topic == lateTopic {
			f, err := r.refusal(out.Value)
			if err != nil {
				return err
			}
			if out.Topic == lateTopic {
				r.Late = append(r.Late, f)
			} else {
				r.Refused = append(r.Refused, f)
			}
			continue
		}
		row := Row{Key: keep(out.Key), Value: keep(out.Value), Written: now}
		for h := range e.Headers(i) {
			if h.Key == "rev" {
				row.Revision, _ = strconv.Atoi(partition.Text(h.Value)) // the core wrote it
			}
			if h.Key == rowid.Header {
				row.Label = keep(h.Value)
			}
		}
		r.Outputs[out.Topic] = append(r.Outputs[out.Topic], row)
	}
	return nil
}

func (r *Result) refusal(text []byte) (Refusal, error) {
	var f Refusal
	if err := json.Unmarshal(text, &f); err != nil {
		return f, fmt.Errorf("cannot decode a dead letter or late record: %w", err)
	}
	for _, s := range r.sources {
		if s.name != f.Source || f.Offset < 0 || int(f.Partition) >= len(s.places) {
			continue
		}
		if places := s.places[f.Partition]; f.Offset < int64(len(places)) {
			f.Record = s.index(places[f.Offset])
		}
	}
	return f, nil
}
