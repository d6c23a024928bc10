package trial

import (
	"bytes"
	"math"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/device"
)

// Sender returns the device or module that has sent a record of the devices.
func (r *Record) Sender() device.Ref {
	return device.Ref{Device: string(r.Key), Module: string(r.header(device.HeaderModule))}
}

// IsMessage reports whether a record of the devices is telemetry.
func (r *Record) IsMessage() bool {
	kind := r.header(device.HeaderKind)
	return len(kind) == 0 || string(kind) == device.KindTelemetry
}

func (r *Record) header(name string) []byte {
	return (&partition.Record{Headers: r.Headers}).Header(name)
}

// prepareTwins gives the cores their enrichments, and tells them that they never wait for twins.
func (r *run) prepareTwins() error {
	for _, s := range r.sources {
		for _, core := range s.cores {
			if len(r.o.Enrichments) > 0 {
				core.EnrichFrom(0)
			}
			core.TwinsHoldUntil(math.MaxInt64)
			if table, _ := core.Twins(); table != nil {
				if err := table.Reset(r.o.Enrichments, 0); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// setTwin puts the twin of a record's sender into the core's table, unless it is there already.
func (r *run) setTwin(core *pipelines.Core, rec *Record) error {
	table, _ := core.Twins()
	if table == nil || r.o.Twin == nil || !rec.IsMessage() {
		return nil
	}
	key, twin := sender{rec.Partition, rec.Sender()}, r.o.Twin(rec)
	if bytes.Equal(r.twins[key], twin) {
		return nil
	}
	if r.twins == nil {
		r.twins = map[sender][]byte{}
	}
	r.twins[key] = twin
	return table.Set([]byte(key.Key()), twin)
}

// findTwin lets TIMESTAMP BY read the twin. The record's arrival is not known yet, so the twin is that
// of the latest time before the record.
func (t *timeReader) findTwin(r *Record) {
	if t.twin == nil || !t.query.ReadsTwin() {
		return
	}
	if t.twins == nil {
		t.twins = twins.New(twins.Options{Paths: t.scanner.TwinPaths()})
	}
	before := *r
	before.Arrival = t.last
	var s twins.Sender
	if t.twins.Set(nil, t.twin(&before)) == nil && t.twins.Find(&s, "", "", 0) == nil { // setTwin reports errors
		t.envelope.Twin = s.Columns
	}
}

// sender identifies an entry in the table of a core.
type sender struct {
	partition int32
	device.Ref
}
