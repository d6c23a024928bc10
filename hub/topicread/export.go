package topicread

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/gemello/gemello/api"
	exportapi "github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/export"
	"github.com/gemello/gemello/sinks/rows"
)

// Exporter exports the topics that Reader may read.
type Exporter struct {
	Topics  Reader
	Columns func(topic string) []rows.Column
}

// Export implements exportapi.Exporter.
func (e Exporter) Export(ctx context.Context, r exportapi.Request, w io.Writer) (int64, error) {
	request := export.Request{
		Topic: r.Topic, Format: r.Format, Columns: e.Columns(r.Topic), From: r.From, To: r.To,
		Progress: r.Progress, Newest: r.Newest, Doubts: r.Doubts, Warn: r.Warn,
	}

	switch err := e.Topics.Find(ctx, r.Topic); {
	case r.Topic == exportapi.Devices && (r.Device != "" || errors.Is(err, device.ErrNoObject)):
		if !r.MayReadDevices {
			return 0, fmt.Errorf("%w: a user who is limited to some topics or devices cannot export the telemetry of all devices; use gemello sql for the devices of a group, or ask an admin for access", rest.ErrForbidden)
		}
		// The built-in endpoint would lack the messages that routes have sent elsewhere.
		r.Topic = eventlog.NamesOf(e.Topics.Hub).DeviceLog
		request.Topic, request.Columns, request.Messages, request.Device = r.Topic, rows.MessageColumns(), true, r.Device
	case err != nil:
		return 0, err
	}
	if r.Where != "" {
		accept, err := e.Topics.Condition(r.Topic, r.Where)
		if err != nil {
			return 0, err
		}
		reading := topicReading{r: &api.TailRequest{Topic: r.Topic}}
		request.Accept = func(record *eventlog.Record) bool { return accept(reading.fill(record.Partition, record)) }
	}
	if err := e.Topics.settle(ctx, r.Topic); err != nil {
		return 0, err
	}
	count, err := export.Write(ctx, e.Topics.Log, request, w)
	switch {
	case errors.Is(err, eventlog.ErrNoTopic):
		err = fmt.Errorf("%w: topic %q was deleted during the export", device.ErrNoObject, r.Topic)
	case errors.Is(err, export.ErrOvertaken):
		err = fmt.Errorf("%w: %w", api.ErrConflict, err)
	}
	return count, err
}
