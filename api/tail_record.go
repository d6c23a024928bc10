package api

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/windows/payload"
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
		Headers      map[string]string   `json:"headers,omitempty"`
	}{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UTC()}
	if r.Key != nil {
		key := string(r.Key)
		if !utf8.Valid(r.Key) {
			key, out.KeyEncoding = base64.StdEncoding.EncodeToString(r.Key), "base64"
		}
		out.Key = &key
	}
	var compact bytes.Buffer
	switch {
	case r.Value == nil:
		out.Value = json.RawMessage("null")
	case utf8.Valid(r.Value) && json.Compact(&compact, r.Value) == nil:
		out.Value = compact.Bytes()
	case utf8.Valid(r.Value):
		out.Value, out.Encoding = rest.Marshal(string(r.Value)), "text"
	default:
		out.Value, out.Encoding = rest.Marshal(base64.StdEncoding.EncodeToString(r.Value)), "base64"
	}
	if out.Encoding != "" {
		out.Compression, out.Decompressed = decompressed(r.Value)
	}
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
	line := rest.Marshal(out)
	// The record is one level around the value. Readers refuse one level more than they allow.
	if len(line) > 2*maxLevels && !json.Valid(line) {
		out.Value, out.Encoding = rest.Marshal(string(r.Value)), "text"
		line = rest.Marshal(out)
	}
	return line
}
