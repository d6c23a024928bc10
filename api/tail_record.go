package api

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/sql/payload"
)

// maxLevels is how deep JSON can be nested for encoding/json, and so for the value with the
// record around it.
const maxLevels = 10_000

// maxDecompressed limits the decompressed text of a record, which can be a thousand times as long
// as the record.
const maxDecompressed = 64 << 10

// decompressed returns the compression of a value, if it has one, and its content if that is short
// text.
func decompressed(value []byte) (payload.Compression, string) {
	text, compression, err := new(payload.Format).Decompress(value, maxDecompressed)
	if compression == "" || err != nil || !utf8.Valid(text) {
		return compression, ""
	}
	return compression, string(text)
}

// ShownValue is the value of a record, or the body of a message, as a member of a JSON object.
type ShownValue struct {
	JSON     json.RawMessage // on one line
	Encoding string          // "text" or "base64" if JSON is a string that holds the value; otherwise empty
	// Compression names the compression of a compressed value. Decompressed is its content, if that is
	// short text.
	Compression  payload.Compression
	Decompressed string
}

// ShowValue converts a value to JSON without losing any of its content. A nil value becomes null.
func ShowValue(value []byte) (v ShownValue) {
	var compact bytes.Buffer
	switch text := utf8.Valid(value); {
	case value == nil:
		return ShownValue{JSON: json.RawMessage("null")}
	case text && json.Compact(&compact, value) == nil && leavesALevel(compact.Bytes()):
		return ShownValue{JSON: compact.Bytes()}
	case text:
		v.JSON, v.Encoding = rest.Marshal(string(value)), "text"
	default:
		v.JSON, v.Encoding = rest.Marshal(base64.StdEncoding.EncodeToString(value)), "base64"
	}
	v.Compression, v.Decompressed = decompressed(value)
	return v
}

// leavesALevel reports whether readers still accept valid JSON with an object around it.
func leavesALevel(value []byte) bool {
	return len(value) < 2*maxLevels || json.Valid(slices.Concat([]byte("["), value, []byte("]")))
}

// recordLine is one record as JSON. The value is JSON as it is when it is JSON;
// else "encoding" says text or base64. The same holds for the key, which is text
// unless "keyEncoding" says base64. Compressed text also appears decompressed.
func recordLine(r *TopicRecord) []byte {
	out := struct {
		Topic        string              `json:"topic"`
		Partition    int32               `json:"partition"`
		Offset       int64               `json:"offset"`
		Timestamp    time.Time           `json:"timestamp"`
		Key          *string             `json:"key"`
		KeyEncoding  string              `json:"keyEncoding,omitempty"`
		Value        json.RawMessage     `json:"value"`
		Encoding     string              `json:"encoding,omitempty"`
		Compression  payload.Compression `json:"compression,omitempty"`
		Decompressed string              `json:"decompressed,omitempty"`
		Unreadable   string              `json:"unreadable,omitempty"`
		Headers      map[string]string   `json:"headers,omitempty"`
	}{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UTC(), Unreadable: r.Unreadable}
	if r.Key != nil {
		key := string(r.Key)
		if !utf8.Valid(r.Key) {
			key, out.KeyEncoding = base64.StdEncoding.EncodeToString(r.Key), "base64"
		}
		out.Key = &key
	}
	v := ShowValue(r.Value)
	out.Value, out.Encoding, out.Compression, out.Decompressed = v.JSON, v.Encoding, v.Compression, v.Decompressed
	if len(r.Headers) > 0 {
		out.Headers = make(map[string]string, len(r.Headers))
		for _, h := range r.Headers {
			v := string(h.Value)
			if !utf8.Valid(h.Value) {
				v = base64.StdEncoding.EncodeToString(h.Value)
			}
			out.Headers[h.Key] = v
		}
	}
	return rest.Marshal(out)
}
