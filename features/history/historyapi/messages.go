package historyapi

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// sendChunk is how much of a result is collected before it is sent.
const sendChunk = 64 << 10

// messageWriter writes the messages of a device as one file.
type messageWriter interface {
	// write takes a row of [downloadRows].
	write(*history.Row) error
	// Close completes the file.
	Close() error
}

// messageLines writes one JSON object for each message.
type messageLines struct {
	w        *bufio.Writer
	scanner  *sql.Scanner
	envelope *sql.Envelope // empty
	measured bool          // the range is by measurement

	markDecoded bool
}

func newMessageLines(w io.Writer) messageLines {
	return messageLines{w: bufio.NewWriterSize(w, sendChunk), scanner: sql.NewScanner(), envelope: new(sql.Envelope)}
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
	b = append(pastsql.AppendTime(append(b, `{"time":"`...), row.Time), '"')
	if m.measured {
		b = append(pastsql.AppendTime(append(b, `,"measured":"`...), firstMeasured(row)), '"')
	}
	b = append(append(b, `,"body":`...), v.JSON...)
	for _, member := range [...][2]string{{"encoding", v.Encoding}, {"compression", string(v.Compression)}, {"decompressed", v.Decompressed}, {"module", string(row.Module)}} {
		if member[1] != "" {
			b = append(append(append(b, `,"`...), member[0]...), `":`...)
			b = jsontext.AppendString(b, []byte(member[1]))
		}
	}
	if len(row.Properties) > 0 {
		b = append(append(b, `,"properties":`...), row.Properties...)
	}
	if len(row.Readings) > 0 {
		b = appendReadingsJSON(append(b, `,"readings":`...), row)
	}
	if m.markDecoded && row.ImportedAsReading() {
		b = append(b, `,"decoded":true`...)
	}

	switch readings := device.Readings(row.Readings); {
	case readings.IsVoided():
		b = append(b, `,"voided":true`...)
	case readings.IsCorrected():
		b = append(b, `,"corrected":true`...)
	}
	return append(b, "}\n"...)
}

// firstMeasured returns the time of a row's first reading, or else that of its message.
func firstMeasured(row *history.Row) int64 {
	for r := range measured.Readings(row) {
		return r.Time
	}
	return measured.Message(row)
}

// appendReadingsJSON appends the array of a message's readings.
func appendReadingsJSON(b []byte, row *history.Row) []byte {
	b = append(b, '[')
	start := len(b)
	for r := range measured.Readings(row) {
		if len(b) > start {
			b = append(b, ',')
		}
		b = pastsql.AppendTime(append(b, `{"time":"`...), r.Time)
		if r.Error != nil {
			b = append(append(b, `","error":`...), r.Error...)
		} else {
			b = append(append(b, `","values":`...), r.JSON...)
		}
		if r.Unfit != nil {
			b = append(append(b, `,"unfit":`...), r.Unfit...)
		}
		b = append(b, '}')
	}
	if !utf8.Valid(b[start:]) {
		b = append(b[:start], bytes.ToValidUTF8(b[start:], []byte("\uFFFD"))...)
	}
	return append(b, ']')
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

// timeColumn has the time of measurement in a table.
const timeColumn = "$time"

// messageSurvey finds the columns of a table. A survey gives the type of a time only to a column that is
// declared in advance, so timeColumn is declared, and is left out again if no row has it.
type messageSurvey struct {
	survey *encode.Survey
	timed  bool
}

func newMessageSurvey(f encode.Format) *messageSurvey {
	return &messageSurvey{survey: encode.NewSurvey(f, append(rows.MessageColumns(), rows.Column{Name: timeColumn, Type: rows.Timestamp}))}
}

func (s *messageSurvey) add(row []rows.Member) {
	s.timed = s.timed || slices.ContainsFunc(row, func(m rows.Member) bool { return bytes.EqualFold(m.Name, []byte(timeColumn)) })
	s.survey.Add(row)
}

func (s *messageSurvey) columns() []rows.Column {
	return slices.DeleteFunc(s.survey.Columns(), func(c rows.Column) bool { return !s.timed && c.Name == timeColumn })
}

// messageSplitter gives a message the same fields as an export of the devices' telemetry does. A reading
// takes the place of the body, and gets timeColumn too.
type messageSplitter struct {
	measured bool // the range is by measurement, so every row gets timeColumn
	splitter encode.Splitter
	time     []byte
	fields   []rows.Member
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
	reading, typed := device.Readings(row.Readings).Single()
	if !typed {
		reading.JSON = withoutPadding(row.Body)
	}
	fields, _ := s.splitter.Split(reading.JSON, rows.SenderOf(headers[:])) // every message of a device has a row
	if !typed && !s.measured {
		return fields
	}
	s.fields = append(s.fields[:0], fields...)
	for i := range s.fields { // a member of the payload makes way, as it does for the hub's other columns
		if name := s.fields[i].Name; bytes.HasSuffix(name, []byte(timeColumn)) && len(bytes.ReplaceAll(name, []byte("payload_"), nil)) == len(timeColumn) {
			s.fields[i].Name = append([]byte("payload_"), name...)
		}
	}
	text := []byte(windows.TickOfMillis(firstMeasured(row)).String())
	at := rows.Member{Name: []byte(timeColumn), Value: rows.Value{Kind: rows.String, JSON: jsontext.AppendString(nil, text), Text: text}}
	s.fields = slices.Insert(s.fields, 0, at)
	return s.fields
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
