package spool

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"math"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

const (
	bufferBytes = 16 << 10
	queueBytes  = 128 << 10
	// Memory is the most memory that a spool keeps, apart from one row.
	Memory = 2*queueBytes + 2*bufferBytes
)

// Options say where a spool keeps the rows that do not fit in memory.
type Options struct {
	Dir  string
	Disk destination.Disk
	// Pool is charged for the bytes on the disk.
	Pool   *share.Pool
	Holder share.Holder
}

// Item is a row or, if Row is nil, a notice.
type Item struct {
	Row    []windows.Value
	Notice string
}

// Spool is a queue of items. One goroutine may call Add and Finish while another calls Next.
type Spool struct {
	pipe    *pipe
	w       *bufio.Writer
	r       *bufio.Reader
	scratch []byte // of Add
}

// New returns an empty spool. Add stops waiting for room when ctx ends.
func New(ctx context.Context, o Options) *Spool {
	p := &pipe{ctx: ctx, o: o, disk: o.Pool.Open(o.Holder), readable: make(chan struct{}, 1), writable: make(chan struct{}, 1)}
	return &Spool{pipe: p, w: bufio.NewWriterSize(p, bufferBytes), r: bufio.NewReaderSize(p, bufferBytes)}
}

// noticeKind takes the place of the kind of a row's first value.
const noticeKind = 0xff

// Add copies an item to the end of the queue. After an error, Finish passes that error on.
func (s *Spool) Add(item Item) error {
	b := append(s.scratch[:0], 0, 0, 0, 0)
	if item.Row == nil {
		b = append(append(b, noticeKind), item.Notice...)
	}
	for i := range item.Row {
		b = appendValue(b, &item.Row[i])
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	s.scratch = b
	_, err := s.w.Write(b)
	return err
}

// appendValue appends a kind, eight bytes, and for a value of variable size as many bytes as those eight say.
func appendValue(b []byte, v *windows.Value) []byte {
	var number uint64
	var text string
	switch v.Kind() {
	case windows.Bit:
		if v.Bit() {
			number = 1
		}
	case windows.Bigint:
		number = uint64(v.Bigint())
	case windows.Float:
		number = math.Float64bits(v.Float())
	case windows.Datetime:
		number = uint64(v.Datetime())
	case windows.String:
		text = v.Str()
	case windows.Record, windows.Array:
		text = string(jsontext.AppendValue(nil, v))
	}
	return append(binary.BigEndian.AppendUint64(append(b, byte(v.Kind())), number+uint64(len(text))), text...)
}

func cutValue(b []byte) (v windows.Value, rest []byte) {
	kind, number, rest := windows.Kind(b[0]), binary.BigEndian.Uint64(b[1:]), b[9:]
	switch kind {
	case windows.Bit:
		v = windows.BitOf(number == 1)
	case windows.Bigint:
		v = windows.BigintOf(int64(number))
	case windows.Float:
		v = windows.FloatOf(math.Float64frombits(number))
	case windows.Datetime:
		v = windows.DatetimeOf(windows.Tick(number))
	case windows.String, windows.Record, windows.Array:
		if v = windows.StringOf(string(rest[:number])); kind != windows.String {
			if parsed, ok := jsontext.Parse(rest[:number]); ok {
				v = parsed
			}
		}
		rest = rest[number:]
	}
	return v, rest
}

// Finish ends the queue. If err is not nil, Next returns it without the items that are still in the queue.
func (s *Spool) Finish(err error) {
	if err == nil {
		err = s.w.Flush()
	}
	s.scratch = nil
	s.pipe.finish(cmp.Or(err, io.EOF))
}

// Next waits for the next item. It returns false after the last item, and with an error.
func (s *Spool) Next() (item Item, ok bool, err error) {
	var size [4]byte
	if _, err := io.ReadFull(s.r, size[:]); err == io.EOF {
		return item, false, nil
	} else if err != nil {
		return item, false, err
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(s.r, b); err != nil {
		return item, false, err
	}
	if len(b) > 0 && b[0] == noticeKind {
		return Item{Notice: string(b[1:])}, true, nil
	}
	for item.Row = make([]windows.Value, 0, 8); len(b) > 0; {
		var v windows.Value
		v, b = cutValue(b)
		item.Row = append(item.Row, v)
	}
	return item, true, nil
}

// Close frees the spool's disk space. Finish must have returned.
func (s *Spool) Close() { s.pipe.removeFile() }

// Clone returns a row that shares no memory with the query that has made it.
func Clone(row []windows.Value) []windows.Value {
	clone := make([]windows.Value, len(row))
	for i := range row {
		clone[i], _ = cutValue(appendValue(nil, &row[i]))
	}
	return clone
}
