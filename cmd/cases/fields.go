package cases

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// fields finds in a payload what the log knows of a record beside it: its arrival and its
// key. They are read by the scanner that reads the record again for the query.
type fields struct {
	device  string // sender of all records
	needs   bool   // each record must name its sender
	query   *sql.Query
	scanner *sql.Scanner
	format  payload.Format
	decoder payload.Decoder
	arrives bool
	devices bool // the records are messages of devices
}

// newFields returns how to fill the records of an input; a source of one partition that no
// device sends to needs no keys.
func newFields(in *Input, s *trial.Source, c *Case) (*fields, error) {
	f := &fields{device: in.Device, devices: s.Devices, needs: s.Devices && in.Device == "", arrives: in.ArrivalBy != ""}
	if in.Device != "" && !s.Devices {
		return nil, fmt.Errorf("the key \"device\" in a test case applies only to the source %s, because the records of a topic have no sender; remove the key", sql.DevicesSource)
	}
	keyed := f.needs || !s.Devices && c.Partitions > 1 && c.Definition.Key != sql.NoKey
	if !keyed && !f.arrives {
		return f, nil
	}
	key := "deviceId"
	if !s.Devices && c.Definition.Key != "" {
		key = c.Definition.Key
	}
	timestamp := ""
	if f.arrives {
		timestamp = " TIMESTAMP BY " + in.ArrivalBy
	}
	queries, err := sql.Compile("SELECT COUNT(*) INTO o FROM s"+timestamp+" GROUP BY ["+strings.ReplaceAll(key, ".", "].[")+"], TumblingWindow(second, 1)",
		sql.Options{SinglePartition: true})
	if err != nil {
		if f.arrives {
			// The place is one of a text that nobody has written.
			return nil, fmt.Errorf("arrival_by: %q is not a valid time expression: %s", in.ArrivalBy, Findings(err)[0].Message)
		}
		return nil, fmt.Errorf("cannot use the key %q of the test input: %w", key, err)
	}
	f.query = queries[0]
	f.scanner, f.format = sql.NewScanner(f.query), payload.NewFormat(c.Definition.Payload()).WithSchemas(c.findSchema)
	return f, nil
}

// fill gives a record the key and arrival of its item, or else of its first event. A payload that can't
// be read has neither; the query refuses it.
func (f *fields) fill(r *trial.Record, own item) (err error) {
	r.Arrival, r.Key = cmp.Or(own.arrival, windows.Unset), []byte(cmp.Or(own.device, f.device))
	if f.scanner != nil {
		e := &sql.Envelope{Key: r.Key}
		pipelines.ShowProperties(e, r.Headers, f.devices)
		f.decoder.Scan(&f.format, r.Payload, f.scanner, e, func() bool {
			err = f.fillScanned(r)
			return false
		})
	}
	return err
}

func (f *fields) fillScanned(r *trial.Record) error {
	env := f.scanner.Env(0)
	if f.arrives && r.Arrival == windows.Unset {
		t, ok := f.query.EventTime(env)
		if !ok {
			return fmt.Errorf("arrival_by: cannot compute the record's arrival time: %w", errors.New(env.Errors[len(env.Errors)-1].Reason))
		}
		r.Arrival = t
	}
	if len(r.Key) > 0 {
		return nil
	}
	switch key := f.query.Keys[0].Eval(env); key.Kind() {
	case windows.String:
		r.Key = slices.Clone([]byte(key.Str()))
	case windows.Bigint:
		r.Key = fmt.Append(nil, key.Bigint())
	}
	if f.needs && len(r.Key) == 0 {
		return errors.New("the record has no deviceId; add that field, or set the key 'device' in the test case to name the sender of all records")
	}
	return nil
}
