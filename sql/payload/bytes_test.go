package payload

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

var bytesFormat = pipeline.Payload{Format: pipeline.Bytes}

func withProperty(name, value string) *Decoder {
	return &Decoder{Envelope: &sql.Envelope{Properties: maps.All(map[string]string{name: value})}}
}

func TestBytesWithoutADecoderAreNumbersAndAPort(t *testing.T) {
	for _, c := range [][4]string{
		{"fPort", "2", "\x1f\x8b\x00", `{"bytes":[31,139,0],"fPort":2}`}, // no gzip, despite its beginning
		{"F_PORT", "255", "a", `{"bytes":[97],"fPort":255}`},
		{"port", "2", "a", `{"bytes":[97],"fPort":null}`},
		{"fport", "256", "a", `!!the message's property fport is "256", which is not a number from 0 to 255`},
		{"fPort", "2", strings.Repeat("a", MaxBytes+1), "!!the payload has 65537 bytes, and the limit for the format bytes is 65536"},
	} {
		if got := decoded(withProperty(c[0], c[1]), bytesFormat, []byte(c[2])); got != c[3] {
			t.Errorf("%s=%s: %.200s, want %s", c[0], c[1], got, c[3])
		}
	}
}

func FuzzBytes(f *testing.F) {
	f.Add([]byte{0x78, 0x9c, 0xff}, "1")
	format := NewFormat(bytesFormat)
	f.Fuzz(func(t *testing.T, value []byte, port string) {
		batch, fault := checkConverted(t, withProperty("fPort", port), &format, value)
		if fault != nil {
			return
		}
		var event struct{ Bytes []int }
		err := json.Unmarshal(batch.Events[0].JSON, &event)
		if err != nil || !slices.EqualFunc(event.Bytes, value, func(n int, b byte) bool { return n == int(b) }) {
			t.Fatalf("%x gives %s, %v", value, batch.Events[0].JSON, err)
		}
	})
}
