package historyapi

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows/sql"
)

// sendChunk is how much of a result is collected before it is sent.
const sendChunk = 64 << 10

// messageWriter writes the messages of a device as one file.
type messageWriter interface {
	write(*history.Row) error
	// Close completes the file.
	Close() error
}

// messageLines writes one JSON object for each message.
type messageLines struct {
	w        *bufio.Writer
	scanner  *sql.Scanner
	envelope *sql.Envelope // empty
}

func newMessageLines(w io.Writer) messageLines {
	return messageLines{bufio.NewWriterSize(w, sendChunk), sql.NewScanner(), new(sql.Envelope)}
}

func (m messageLines) write(row *history.Row) error {
	_, err := m.w.Write(m.appendMessage(m.w.AvailableBuffer(), row))
	return err
}

func (m messageLines) Close() error { return m.w.Flush() }

// show returns a body as JSON. The usual body is an object without white space, which the scanner
// of queries recognizes several times faster than package json would copy it.
func (m messageLines) show(body []byte) api.ShownValue {
	if body = withoutPadding(body); body == nil {
		body = []byte{} // an empty message is empty text, and not the JSON value null
	}
	if isVisibleASCII(body) && m.scanner.Read(body, m.envelope) == nil {
		return api.ShownValue{JSON: body}
	}
	return api.ShowValue(body)
}

// isVisibleASCII reports whether all bytes are from 0x21 to 0x7f. It tests eight bytes at a time: a
// smaller byte gets its high bit from the subtraction, and a larger byte already has that bit.
func isVisibleASCII(text []byte) bool {
	const ones = 0x0101010101010101
	var bits uint64
	for ; len(text) >= 8; text = text[8:] {
		word := binary.LittleEndian.Uint64(text)
		bits |= word | (word - 0x21*ones)
	}
	for _, c := range text {
		bits |= uint64(c | (c - 0x21))
	}
	return bits&(0x80*ones) == 0
}

// appendMessage appends the line of a message.
func (m messageLines) appendMessage(b []byte, row *history.Row) []byte {
	v := m.show(row.Body)
	b = append(pastsql.AppendTime(append(b, `{"time":"`...), row.Time), `","body":`...)
	b = append(b, v.JSON...)
	for _, member := range [...][2]string{{"encoding", v.Encoding}, {"compression", string(v.Compression)}, {"decompressed", v.Decompressed}, {"module", string(row.Module)}} {
		if member[1] != "" {
			b = append(append(append(b, `,"`...), member[0]...), `":`...)
			b = sql.AppendString(b, []byte(member[1]))
		}
	}
	if len(row.Properties) > 0 {
		b = append(append(b, `,"properties":`...), row.Properties...)
	}
	return append(b, "}\n"...)
}

// withoutPadding removes a byte order mark and trailing zero bytes from a JSON object or array, as
// queries and latest values do. Firmware in C often sends the zero byte that ends its string.
func withoutPadding(body []byte) []byte {
	text := bytes.TrimRight(bytes.TrimPrefix(body, []byte("\uFEFF")), "\x00")
	if len(text) == len(body) || len(text) == 0 || text[0] != '{' && text[0] != '[' || !utf8.Valid(text) || !json.Valid(text) {
		return body
	}
	return text
}

// messageTable writes CSV or Parquet with a column for each field.
type messageTable struct {
	encode.Encoder
	splitter messageSplitter
}

func (m *messageTable) write(row *history.Row) error { return m.Write(m.splitter.split(row)) }

// messageSplitter gives a message the same fields as an export of the devices' telemetry does.
type messageSplitter struct {
	splitter encode.Splitter
	time     []byte
}

// split returns the fields of a message, which are valid until the next call.
func (s *messageSplitter) split(row *history.Row) []rows.Member {
	s.time = strconv.AppendInt(s.time[:0], row.Time, 10)
	headers := [...]eventlog.Header{
		{Key: "iothub-connection-device-id", Value: row.Key},
		{Key: "iothub-connection-module-id", Value: row.Module},
		{Key: "iothub-enqueuedtime", Value: s.time},
		{Key: "topic", Value: mqttTopic(row)},
	}
	fields, _ := s.splitter.Split(withoutPadding(row.Body), rows.SenderOf(headers[:])) // every message of a device has a row
	return fields
}

// mqttTopic returns the topic of a generic or bridged MQTT message, or nil.
func mqttTopic(row *history.Row) (topic []byte) {
	for name, value := range history.EachProperty(row.Properties) {
		if name == "topic" {
			topic = []byte(value)
		}
	}
	return topic
}
