package past

import (
	"cmp"
	"context"
	"encoding/binary"
	"sync/atomic"

	"github.com/gemello/gemello/persistence/history"
)

// TimedRows calls visit for some rows, each with a time in Unix milliseconds. A row is valid only during
// the call.
type TimedRows func(visit func(at int64, row *history.Row) error) error

// SortRows returns rows in the order of their times. Rows with equal times keep their order, and all rows
// lose their partitions and offsets. SortRows uses the limits and Pace of the options.
func SortRows(ctx context.Context, o Options, rows TimedRows) TimedRows {
	return func(visit func(int64, *history.Row) error) (err error) {
		s := newLoneSorter(ctx, o)
		defer func() { err = cmp.Or(err, s.codec.store.close()) }()
		var key, value []byte
		var count uint64
		err = rows(func(at int64, r *history.Row) error {
			count++
			key = binary.BigEndian.AppendUint64(appendTime(key[:0], tickOf(at)), count)
			value = binary.BigEndian.AppendUint64(value[:0], uint64(r.Time))
			for _, field := range [...][]byte{r.Key, r.Module, r.Properties, r.Body, r.Readings} {
				value = appendField(value, field)
			}
			return s.add(key, value)
		})
		if err != nil {
			return err
		}
		var r history.Row
		return s.drain(nil, func(key, value []byte) error {
			if err := s.pacer.step(len(value)); err != nil {
				return err
			}
			r.Time, value = int64(binary.BigEndian.Uint64(value)), value[8:]
			for _, field := range [...]*[]byte{&r.Key, &r.Module, &r.Properties, &r.Body, &r.Readings} {
				*field, value = cutField(value)
			}
			return visit(timeOf(key).Millis(), &r)
		})
	}
}

// newLoneSorter returns a sorter for work outside a query. The caller must close its block store.
func newLoneSorter(ctx context.Context, o Options) sorter {
	o.MaxMemory = cmp.Or(o.MaxMemory, DefaultMaxMemory)
	shares := sharesOf(&o)
	blocks := &blockStore{dir: o.ScratchDir, maxMemory: shares.blocks, maxDisk: cmp.Or(o.MaxDisk, DefaultMaxDisk)}
	return sorter{codec: &codec{store: blocks}, pacer: &pacer{ctx: ctx, stopped: new(atomic.Bool), pace: o.Pace}, maxBytes: shares.buffer, keep: all}
}
