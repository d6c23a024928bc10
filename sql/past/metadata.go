package past

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/logrecord"
)

// metadata shows the properties of the current record to a query. They are the property bag of a device's
// message, or the headers of a topic's record.
type metadata struct {
	devices bool
	bag     device.Bag
	headers logrecord.Record
}

// bind makes an envelope read its properties from m.
func (m *metadata) bind(e *sql.Envelope, devices bool) {
	*m = metadata{devices: devices}
	if devices {
		e.Property = func(name string) (string, bool) { return m.bag.Property(name) }
		e.Properties = func(yield func(name, value string) bool) { m.bag.EachApplicationProperty(yield) }
		e.System = func(header string) string { return logrecord.SystemProperty(header, "", m.bag) }
		return
	}
	e.Property = func(name string) (string, bool) {
		value := m.headers.Header(name)
		return string(value), value != nil
	}
	e.Properties = func(yield func(name, value string) bool) {
		for _, h := range m.headers.Headers {
			if !yield(h.Key, string(h.Value)) {
				return
			}
		}
	}
	e.System = func(header string) string { return string(m.headers.Header(header)) }
}

// set takes the [history.Row.Properties] of the next record.
func (m *metadata) set(e *sql.Envelope, properties []byte) {
	if m.devices {
		m.bag = device.Bag(viewOf(history.AppendBag(nil, properties)))
		e.MessageID, e.CorrelationID = m.bag.IDs()
		return
	}
	m.headers.Headers = appendHeaders(m.headers.Headers[:0], properties)
}

// appendHeaders appends the [history.Row.Properties] of a topic's record.
func appendHeaders(headers []logrecord.Header, properties []byte) []logrecord.Header {
	for name, value := range history.EachProperty(properties) {
		headers = append(headers, logrecord.Header{Key: name, Value: []byte(value)})
	}
	return headers
}
