package inspect

import (
	"errors"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
)

// maxSampleCalls limits the CPU time of a JavaScript decoder in one sample. Later records are left out.
const maxSampleCalls = 500 * time.Millisecond

// sampleCalls runs the JavaScript decoder of a sample.
type sampleCalls struct {
	engine execution.FunctionEngine
	took   time.Duration
}

// Call implements sql.Functions.
func (s *sampleCalls) Call(c *sql.UserCall) (windows.Value, error) {
	if s.took >= maxSampleCalls {
		return windows.Value{}, errors.New("the sample has used up its time")
	}

	v, took, err := s.engine.Run(c, execution.MaxCallTime)
	s.took += took
	return v, err
}

// envelopeOf returns what a format may need of a sampled record besides its payload.
func envelopeOf(r *eventlog.Record, fromDevices bool) *sql.Envelope {
	headers := make([]partition.Header, len(r.Headers))
	for i, h := range r.Headers {
		headers[i] = partition.Header{Key: h.Key, Value: h.Value}
	}

	e := &sql.Envelope{Key: r.Key}
	if fromDevices {
		e.DeviceID, e.Enqueued = string(r.Key), windows.TickOf(r.Timestamp)
	}
	pipelines.ShowProperties(e, headers, fromDevices)
	return e
}
