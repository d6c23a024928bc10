package api

import (
	"bytes"
	"context"
	"fmt"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/payload"
)

// tailDecoder shows the records of a topic as a pipeline with some payload settings reads them.
type tailDecoder struct {
	format  payload.Format
	decoder payload.Decoder
}

// tailFormat returns the format that a request for records asks for, or nil if the request wants the
// values as they are stored.
func (a *Admin) tailFormat(ctx context.Context, c *rest.Call, topic string) (*payload.Format, error) {
	p, err := a.payloadOf(ctx, c, topic)
	if err != nil || p.IsJSON() {
		return nil, err
	}
	schemas := a.Schemas(c.R.Context(), p.Registry)
	format := payload.NewFormat(p).WithSchemas(schemas)
	if q := c.R.URL.Query(); q.Has("registry") && !q.Has("format") {
		format = payload.AnyRegistered(schemas)
	}
	if err := format.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	return &format, nil
}

// decode returns a copy of a record whose value is its event as JSON, or an array of its events. If the
// payload cannot be read, the copy has the stored value and the reason.
func (d *tailDecoder) decode(r *TopicRecord) (*TopicRecord, error) {
	if len(r.Value) == 0 {
		return r, nil
	}
	d.decoder.Reset(r.Value)
	batch, fault := d.decoder.Decode(&d.format)
	texts := make([][]byte, len(batch.Events))
	for i := range batch.Events {
		if texts[i] = batch.Events[i].JSON; batch.Events[i].Err != nil {
			fault = batch.Events[i].Err
		}
	}
	shown := *r
	switch {
	case fault != nil && fault.Unavailable:
		return nil, fmt.Errorf("%s%.0w", fault.Detail, device.ErrUnavailable)
	case fault != nil:
		shown.Unreadable = fault.Detail
	case batch.Several:
		shown.Value = fmt.Appendf(nil, "[%s]", bytes.Join(texts, []byte(",")))
	default:
		shown.Value = texts[0]
	}
	return &shown, nil
}

// decoded returns a condition that tests the decoded records. A record whose schema is unavailable passes,
// so that the response ends with that error.
func decoded(format *payload.Format, matches func(*TopicRecord) bool) func(*TopicRecord) bool {
	d := tailDecoder{format: *format}
	return func(r *TopicRecord) bool {
		shown, err := d.decode(r)
		return err != nil || matches(shown)
	}
}
