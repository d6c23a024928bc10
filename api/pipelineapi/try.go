package pipelineapi

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
)

// Bounds of an answer to a trial.
const (
	tryRows     = 100 // of each output, if the request does not say
	maxTryRows  = 10_000
	tryRefusals = 100
)

// TrialEvent is one event of a trial that is watched: row, late, refused, log or time.
type TrialEvent struct {
	Name string
	Data any // as JSON: a TriedRow, Refusal, ActorLogLine or PipelineTime
}

// TriedRow is a row with its topic.
type TriedRow struct {
	Topic string `json:"topic"`
	TrialRow
}

// TrialEnd is the last event of a trial.
type TrialEnd struct {
	Records int     `json:"records"`
	Rows    int     `json:"rows"`
	Cut     *string `json:"cut"` // what there was too much of: records, memory or time

	WarningDetails []pipeline.Warning `json:"warningDetails,omitempty"`
}

// trialBody is a pipeline with the time from which on records are tried.
type trialBody struct {
	pipelineBody
	Since string `json:"since"`
}

func (a *handlers) tryPipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	var body trialBody
	if err := decodePipelineInto(c, name, &body, &body.Name); err != nil {
		return err
	}
	defs, err := definitions([]pipelineBody{body.pipelineBody})
	if err != nil {
		return err
	}
	if err := a.permitInputs(c, defs...); err != nil {
		return err
	}
	q := c.R.URL.Query()
	if body.Since != "" && !q.Has("since") {
		q.Set("since", body.Since)
	}
	since, err := rest.RequiredTimeOf(q, "since")
	if err != nil {
		return err
	}
	if err := a.nameRegistries(ctx, c, defs); err != nil {
		return err
	}
	if rest.WantsEvents(c.R) {
		w := &trialWriter{EventWriter: rest.EventWriter{Call: c}}
		end, err := a.Pipelines.TryEvents(ctx, defs[0], since.UTC(), w.tell)
		return w.end(end, err)
	}
	limit := tryRows
	if text := q.Get("limit"); text != "" {
		if limit, err = strconv.Atoi(text); err != nil || limit < 1 || limit > maxTryRows {
			return fmt.Errorf("%w: invalid limit %.20q; expected an integer from 1 to %d", device.ErrArgument, text, maxTryRows)
		}
	}
	t, err := a.Pipelines.Try(ctx, defs[0], since.UTC())
	if err != nil {
		return err
	}
	for i := range t.Outputs {
		if o := &t.Outputs[i]; len(o.Rows) > limit {
			o.Rows, o.More = o.Rows[:limit], o.More+len(o.Rows)-limit
		}
	}
	for _, list := range []*[]Refusal{&t.Refused, &t.Late} {
		*list = append([]Refusal{}, (*list)[:min(len(*list), tryRefusals)]...)
	}
	return c.Reply(http.StatusOK, rest.Marshal(t))
}

// trialWriter writes the events of a trial. An error before the first one becomes the answer.
type trialWriter struct {
	rest.EventWriter
	sent time.Time
}

// Events are sent together: a trial gives thousands in a moment.
const (
	trialBuffer = 32 << 10
	trialFlush  = 100 * time.Millisecond
)

func (w *trialWriter) tell(e TrialEvent) error {
	w.append(e.Name, e.Data)
	if now := time.Now(); len(w.Buf) >= trialBuffer || now.Sub(w.sent) >= trialFlush {
		w.sent = now
		return w.Flush()
	}
	return nil
}

func (w *trialWriter) append(name string, data any) {
	if w.Call.Status == 0 {
		w.Begin()
	}
	w.Buf = append(append(append(w.Buf, "event: "...), name...), "\ndata: "...)
	w.Buf = append(append(w.Buf, rest.Marshal(data)...), "\n\n"...)
}

func (w *trialWriter) end(end TrialEnd, err error) error {
	switch {
	case err != nil && w.Call.Status == 0:
		return err
	case err != nil:
		f := w.Call.Classify(err)
		w.append("error", struct {
			Error rest.AdminFault `json:"error"`
		}{f.Fault(f.Message(err), w.Call.RequestID)})
	default:
		w.append("end", end)
	}
	_ = w.Flush() // a client that has gone needs no end
	return nil
}
