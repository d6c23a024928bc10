package conditions

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/sql/payload"
)

// describe fills in the built-in columns of the current record.
func (e *Evaluator) describe(number int32) {
	r, v := e.record, &e.envelope
	v.Enqueued, v.Processed, v.Partition, v.Key, v.Offset = r.Arrival, r.Arrival, number, r.Key, r.Offset
	v.Twin, v.Event, v.Share = e.sender.Twin, 0, 0
	e.mqttTopic, e.reading, e.doubtful = "", device.Reading{}, false
	e.messages, e.inspectsBatch = e.messages+1, false
	if e.topic != "" {
		return
	}
	v.DeviceID, v.ModuleID = partition.Text(r.Key), partition.Text(r.Header(device.HeaderModule))
	v.GenerationID = partition.Text(r.Header(device.HeaderGeneration))
	payload.SetReadings(v, r.Header(device.HeaderReadings))
	e.mqttTopic = e.bag().Topic()
	if e.properties {
		v.MessageID, v.CorrelationID = e.bag().IDs()
	}
}

func (e *Evaluator) bag() device.Bag {
	return device.Bag(partition.Text(e.record.Header(device.HeaderBag)))
}

// bindProperties makes the envelope read the property bag of a device's message, or the headers of a
// topic's record.
func (e *Evaluator) bindProperties() {
	v := &e.envelope
	if e.topic == "" {
		v.Property = func(name string) (string, bool) { return e.bag().Property(name) }
		v.Properties = func(yield func(name, value string) bool) { e.bag().EachApplicationProperty(yield) }
		v.System = func(header string) string {
			return logrecord.SystemProperty(header, partition.Text(e.record.Header(device.HeaderAuth)), e.bag())
		}
		return
	}
	v.Property = func(name string) (string, bool) {
		value := e.record.Header(name)
		return partition.Text(value), value != nil
	}
	v.Properties = func(yield func(name, value string) bool) {
		for _, h := range e.record.Headers {
			if !yield(h.Key, partition.Text(h.Value)) {
				return
			}
		}
	}
	v.System = func(header string) string { return partition.Text(e.record.Header(header)) }
}
