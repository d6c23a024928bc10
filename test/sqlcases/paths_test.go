package sqlcases

import (
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// run runs a query on all paths.
func (r *rig) run(text string) []result {
	r.cutParts(2)
	onPort := r.port.run(text)
	return []result{r.runPast(text), r.runPipeline(text), onPort}
}

// refusal returns the result for a text that does not compile. Like the port, it reports only the first mistake.
func refusal(path string, err error) result {
	if mistake, ok := errors.AsType[*syntax.Error](err); ok {
		err = mistake
	}
	return result{path: path, err: err.Error(), refused: true}
}

func (r *rig) runPast(text string) result {
	q, err := past.Compile(text, past.CompileOptions{Now: now(), Tables: pastsql.Tables(r.t.Context(), r.service, viewer)})
	if err != nil {
		return refusal("past", err)
	}
	first := r.runInParts(q, 1)
	longest := 0
	for _, records := range r.inputs {
		longest = max(longest, len(records))
	}
	for _, size := range []int{2, 3, 5} {
		if size > longest {
			break
		}
		if other := r.runInParts(q, size); !slices.Equal(other.lines(), first.lines()) {
			r.t.Errorf("%s:\nparts of 1 record give %s\nparts of %d give %s", text, first.lines(), size, other.lines())
		}
	}
	if open := r.reader.Snapshots.Load(); open != 0 {
		r.t.Errorf("%s leaves %d snapshots open", text, open)
	}
	return first
}

// runInParts runs a query over parts of a size, with as many workers.
func (r *rig) runInParts(q *past.Query, size int) result {
	r.cutParts(size)
	place, err := r.service.Admit(r.t.Context(), viewer)
	must(r.t, err)
	defer place.Release()
	out := result{path: "past"}
	o := place.Options(q.ReadsTwin)
	o.From, o.To = start.UnixMilli(), start.AddDate(0, 0, 1).UnixMilli()
	o.Workers, o.Pace = size, nil
	o.Warn = func(w warning.Coded) { out.warnings = append(out.warnings, w.Message) }
	o.Row = func(row []byte) error {
		out.rows = append(out.rows, string(row))
		return nil
	}
	stats, err := q.Run(r.t.Context(), o)
	if err != nil {
		out.err = err.Error()
	} else if stats.BadRecords > 0 && len(out.warnings) == 0 {
		out.err = "records were left out without a warning"
	}
	return out
}

func (r *rig) runPipeline(text string) result {
	d := pipeline.Default()
	d.Name, d.Query = "p", text
	queries, err := pipelines.Compile(&d, true)
	if err != nil {
		return refusal("pipeline", err)
	}
	leaves := sql.Leaves(queries)
	o := trial.Options{Definition: d, Inputs: map[string][]trial.Record{}, Twin: r.binaryTwin}
	// No record is late or early in a query over the past, so the time policies must not act here either.
	o.InOrder = slices.ContainsFunc(leaves, func(q *sql.Query) bool { return q.Timestamp != nil })
	for _, leaf := range leaves {
		var records []trial.Record
		for _, row := range r.inputs[leaf.Source] {
			record := trial.Record{Arrival: windows.TickOfMillis(row.Time), Key: row.Key, Payload: row.Body}
			if o.InOrder {
				record.Arrival = windows.Unset
			}
			records = append(records, record)
		}
		o.Inputs[leaf.Source] = records
	}
	ran, err := trial.RunContext(r.t.Context(), o)
	if err != nil {
		return result{path: "pipeline", err: err.Error()}
	}
	if len(ran.Outputs) != 1 {
		r.t.Fatalf("%s has %d outputs, but a case can show only one output", text, len(ran.Outputs))
	}
	out := result{path: "pipeline", warnings: ran.Remarks}
	for _, w := range pipelines.Warnings(&d, queries) {
		out.warnings = append(out.warnings, w.Message)
	}
	for _, row := range ran.Outputs[queries[0].Into] {
		out.rows = append(out.rows, string(row.Value))
	}
	return out
}

func (r *rig) binaryTwin(record *trial.Record) []byte {
	d, err := r.Twin(r.t.Context(), device.Ref{Device: string(record.Key)})
	if err != nil {
		return nil
	}
	twin, err := d.Twin.AppendBinary(nil)
	must(r.t, err)
	return twin
}
