package barevalue

import (
	"bytes"
	"regexp"
)

// influxLine matches the beginning of a line in InfluxDB's line protocol: a measurement with its tags, and
// the first field.
var influxLine = regexp.MustCompile(`^(\\.|[^ \\"])(\\.|[^ \\])* (\\.|[^ ,=\\])+=("|([-+.0-9][-+.0-9eEiu]*|(?i:t|f|true|false))([ ,]|$))`)

// IsRecords reports whether a text is input for a pipeline's format rather than one value. That is a text
// with several lines, such as CSV with a header, or a line of InfluxDB's line protocol.
func IsRecords(payload []byte) bool {
	text := bytes.Trim(payload, jsonSpace)
	if StartsDocument(text) { // the usual payload, which is not worth a scan
		return false
	}
	return bytes.IndexByte(text, '\n') >= 0 || bytes.IndexByte(text, '=') >= 0 && influxLine.Match(text)
}
