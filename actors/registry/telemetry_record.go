package registry

import "github.com/gemello/gemello/persistence/eventlog"

// TelemetryRecord returns the record that Publish would append, for a caller that writes the record
// in a transaction.
func (reg *Registry) TelemetryRecord(m Telemetry) eventlog.Record {
	clock, stamp := reg.clockHeader()
	headers := append(appendHeaders(make([]eventlog.Header, 0, telemetryHeaders), &m), clock)
	return eventlog.Record{Topic: reg.topics.DeviceLog, Partition: -1, Key: []byte(m.DeviceID), Value: m.Body, Headers: headers, Timestamp: stamp}
}
