package api

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

func TestACompressedRecordShowsItsText(t *testing.T) {
	for text, shown := range map[string]bool{`{"v":1}`: true, "\xa1av\x01": false, strings.Repeat("x", maxDecompressed+1): false} {
		var value bytes.Buffer
		w := gzip.NewWriter(&value)
		if _, err := w.Write([]byte(text)); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress the text")
		}
		var got struct {
			Value                               []byte
			Encoding, Compression, Decompressed string
		}
		err := json.Unmarshal(recordLine(&TopicRecord{Value: value.Bytes()}), &got)
		if !shown {
			text = ""
		}
		if err != nil || !bytes.Equal(got.Value, value.Bytes()) || got.Encoding != "base64" || got.Compression != "gzip" || got.Decompressed != text {
			t.Errorf("%+v, %v; want the text %q", got, err, text)
		}
	}
}
