package payload

import (
	"bytes"
	"compress/zlib"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	sp "github.com/gemello/gemello/sql/payload/sparkplug/sparkplugtest"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestSparkplugPayloads(t *testing.T) {
	wrap := func(inner []byte) []byte {
		var b bytes.Buffer
		w := zlib.NewWriter(&b)
		if _, err := w.Write(inner); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress the payload")
		}
		return slices.Concat(sp.Message(4, []byte("SPBV1.0_COMPRESSED")), sp.Message(5, b.Bytes()))
	}
	const topic = "spBv1.0/g/NBIRTH/n"
	format, two := NewFormat(pipeline.Payload{Format: pipeline.Sparkplug}), sp.Birth("a", "b")
	for _, c := range []struct {
		what, topic string
		payload     []byte
		events      int
		fault       string
	}{
		{"two metrics", topic, two, 2, ""},
		{"a timestamp that looks like zlib", topic, append(sp.Number(1, 0x99), two...), 2, ""},
		{"compressed", topic, wrap(two), 2, ""},
		{"a bomb", topic, wrap(make([]byte, 2<<20)), 0, "exceeds the size limit"},
		{"too many metrics", topic, bytes.Repeat(sp.Message(2), sql.MaxEvents+1), 0, "more than 10000 events"},
		{"a bad last metric", topic, slices.Concat(two, sp.Message(2, []byte{8})), 0, "cut off"},
		{"another topic", "tele/plug/SENSOR", []byte("{}"), 0, ""},
		{"no topic", "", two, 0, `no property "topic"`},
	} {
		d := Decoder{Envelope: &sql.Envelope{Property: func(string) (string, bool) { return c.topic, c.topic != "" }}}
		d.Reset(c.payload)
		batch, fault := d.Decode(&format)
		if len(batch.Events) != c.events || (fault != nil) != (c.fault != "") || fault != nil && !strings.Contains(fault.Detail, c.fault) {
			t.Errorf("%s: %d events and the error %v, want %d and %q", c.what, len(batch.Events), fault, c.events, c.fault)
		}
		if c.events > 0 && d.ReadBirth() == nil {
			t.Errorf("%s: the payload defines no names", c.what)
		}
	}
}
