package campaignsim

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// history is what the twin change events tell about one device. All times are the log's.
type history struct {
	offers     []time.Time // every change of the desired properties
	installing time.Time   // of the first such answer
	succeeded  time.Time   // likewise
}

// readHistories returns the history of each device whose twin has changed.
func (r *run) readHistories(ctx context.Context) (map[string]*history, error) {
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: r.hub.Seeds})
	if err != nil {
		return nil, err
	}
	defer log.Close()
	topic := eventlog.NamesOf(r.hub.Name).Events
	ranges, err := log.Offsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	all := map[string]*history{}
	for partition, offsets := range ranges {
		err := log.ReadRange(ctx, topic, partition, offsets.Start, offsets.Stable, func(record *eventlog.Record) error { return addEvent(all, record) })
		if err != nil {
			return nil, fmt.Errorf("cannot read topic %s: %w", topic, err)
		}
	}
	return all, nil
}

func addEvent(all map[string]*history, record *eventlog.Record) error {
	headers := map[string]string{}
	for _, h := range record.Headers {
		headers[h.Key] = string(h.Value)
	}
	if headers["iothub-message-source"] != "twinChangeEvents" {
		return nil
	}
	at, err := time.Parse(time.RFC3339Nano, headers["operationTimestamp"])
	if err != nil {
		return err
	}
	var change struct{ Properties properties }
	if err := json.Unmarshal(record.Value, &change); err != nil {
		return err
	}
	h := all[headers["deviceId"]]
	if h == nil {
		h = &history{}
		all[headers["deviceId"]] = h
	}
	if change.Properties.Desired != nil {
		h.offers = append(h.offers, at)
	}
	if reported := change.Properties.Reported; reported != nil && reported.GemelloUpdate != nil {
		switch status := reported.GemelloUpdate.Status; {
		case status == "installing" && h.installing.IsZero():
			h.installing = at
		case status == "succeeded" && h.succeeded.IsZero():
			h.succeeded = at
		}
	}
	return nil
}
