package payload

import (
	"slices"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/sql/pipeline"
)

// Limits of Split, which reads files.
const (
	maxSplitMessages = 10_000_000
	maxSplitBytes    = 1 << 30
)

// Message is a payload with one event of a file.
type Message struct {
	Value []byte
	// Number is the line of text on which the event begins, or the position of a CBOR event among
	// the events of the file. It counts from 1.
	Number int
}

// Split divides an uncompressed file, other than JSON, into messages with one event each, so that a file
// may be larger than a payload. If the format has a header, each message begins with the header of
// the file. A bad line of CSV is a message, too, and Decode then reports its error. A file in an
// opaque format is one message, unless it is an Avro container file.
func (f *Format) Split(file []byte) ([]Message, *Error) {
	if f.kind == pipeline.CSV {
		return f.splitCSV(file)
	}
	switch {
	case len(file) == 0:
		return nil, nil
	case f.kind == pipeline.Influx:
		return f.splitInflux(file)
	case f.kind == pipeline.Avro && isContainer(file):
		return splitContainer(file)
	case f.kind.Opaque():
		return []Message{{file, 1}}, nil
	}
	var out converted
	out.reset(maxSplitMessages, maxSplitBytes)
	if err := convertCBOR(file, &out); err != nil {
		return nil, err
	}
	messages := make([]Message, len(out.events))
	for i := range out.events {
		messages[i] = Message{out.events[i].Raw, i + 1}
	}
	return messages, nil
}

func (f *Format) splitCSV(file []byte) (messages []Message, _ *Error) {
	data, text, s, err := openCSV(f, file)
	if err != nil || text == "" {
		return nil, err
	}
	var header []byte
	if f.header {
		var d csvDecoder
		if _, err := d.header(f, text, s); err != nil {
			return nil, err
		}
		header = slices.Concat(data[d.row.Start:d.row.End], []byte("\n"))
	}
	var row csvrows.Row
	for size := 0; ; {
		if ok, err := s.Next(&row); !ok && err == nil {
			return messages, nil
		}
		value := slices.Concat(header, data[row.Start:row.End])
		if size += len(value); size > maxSplitBytes || len(messages) == maxSplitMessages {
			return nil, malformed("the CSV has too many lines; divide it into several files")
		}
		messages = append(messages, Message{value, row.Line})
	}
}
