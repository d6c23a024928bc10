package past

import (
	"cmp"
	"context"
	"encoding/binary"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/logrecord"
)

// Records calls visit for each record of a source, in the order of arrival, partition and offset. It
// serves callers that are not SQL. A record looks as it did in the log, and is valid only during the call.
// Of the module, the properties and the payload, a record has those that columns names. The readings of a
// message come with its payload.
//
// Records uses the reader, the range, the limits, Pace and Warn of the options. It needs a sixth of
// MaxMemory. The warnings come before the first record.
func Records(ctx context.Context, source string, columns history.Columns, o Options, visit func(partition int32, r *logrecord.Record) error) (err error) {
	columns |= history.Key | history.Time | history.Partition | history.Offset
	if columns&history.Body != 0 && source == history.Devices {
		columns |= history.Readings
	}
	snapshot, err := o.Reader.Open(ctx, source, history.Filter{From: o.From, To: o.To, Columns: columns})
	if err != nil {
		return err
	}
	defer snapshot.Close()
	for _, w := range snapshot.Warnings {
		if o.Warn != nil {
			o.Warn(w)
		}
	}
	s := &recordSorter{sorter: newLoneSorter(ctx, o), devices: source == history.Devices, columns: columns, visit: visit}
	defer func() { err = cmp.Or(err, s.codec.store.close()) }()
	for i, p := range snapshot.Parts {
		if err := p.Scan(ctx, s.addBatch); err != nil {
			return err
		}
		var watermark []byte // no record of a later part arrived before it
		if i+1 < len(snapshot.Parts) {
			watermark = appendTime(nil, tickOf(snapshot.Parts[i+1].Info().MinTime))
		}
		if err := s.drain(watermark, s.deliver); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// recordSorter sorts whole records. The key of an entry is the time, the partition and the offset. The
// value has the fields key, module, readings and properties, and then the payload.
type recordSorter struct {
	sorter
	devices bool
	columns history.Columns
	visit   func(int32, *logrecord.Record) error

	key, value, bag []byte
	record          logrecord.Record
}

func (s *recordSorter) addBatch(b *history.Batch) error {
	cell := func(c history.Columns, cells [][]byte, i int) []byte {
		if s.columns&c == 0 {
			return nil
		}
		return cells[i]
	}
	for i := range b.Len {
		s.key = binary.BigEndian.AppendUint32(appendTime(s.key[:0], tickOf(b.Time[i])), uint32(b.Partition[i]))
		s.key = binary.BigEndian.AppendUint64(s.key, uint64(b.Offset[i]))
		s.value = appendField(appendField(s.value[:0], b.Key[i]), cell(history.Module, b.Module, i))
		s.value = appendField(s.value, b.ReadingsAt(i))
		s.value = append(appendField(s.value, cell(history.Properties, b.Properties, i)), cell(history.Body, b.Body, i)...)
		if err := s.add(s.key, s.value); err != nil {
			return err
		}
	}
	return s.pacer.pause()
}

func (s *recordSorter) deliver(key, value []byte) error {
	if err := s.pacer.step(len(value)); err != nil {
		return err
	}
	r := &s.record
	r.Arrival, r.Offset, r.Headers = timeOf(key), int64(binary.BigEndian.Uint64(key[timeBytes+4:])), r.Headers[:0]
	var module, readings, properties []byte
	r.Key, value = cutField(value)
	module, value = cutField(value)
	readings, value = cutField(value)
	properties, r.Value = cutField(value)
	if len(module) > 0 {
		r.Headers = append(r.Headers, logrecord.Header{Key: device.HeaderModule, Value: module})
	}
	if len(readings) > 0 {
		r.Headers = append(r.Headers, logrecord.Header{Key: device.HeaderReadings, Value: readings})
	}
	switch {
	case len(properties) == 0:
	case s.devices:
		s.bag = history.AppendBag(s.bag[:0], properties)
		r.Headers = append(r.Headers, logrecord.Header{Key: device.HeaderBag, Value: s.bag})
	default:
		r.Headers = appendHeaders(r.Headers, properties)
	}
	return s.visit(int32(binary.BigEndian.Uint32(key[timeBytes:])), r)
}
