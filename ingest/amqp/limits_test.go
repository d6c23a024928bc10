package amqp

import (
	"bytes"
	"strings"
	"testing"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

func TestTelemetryBeyondTheLimitsIsRejected(t *testing.T) {
	f := newFrames(t, "d1")
	f.attach(2, "/devices/d1/messages/events")
	l := next(t, f.hub.links)
	withProperty := func(size int) []byte {
		m := codec.Message{ApplicationProperties: codec.Map{{Key: "k", Value: strings.Repeat("v", size-len("k="))}}}
		return m.Append(nil)
	}
	// A footer that holds an array of 16,000 nulls in 13 bytes.
	nulls := []byte("\x00\x53\x78\xf0\x00\x00\x00\x05\x00\x00\x3e\x80\x40")
	for i, c := range []struct {
		name    string
		format  uint32
		payload []byte
		want    codec.Symbol
		says    string
	}{
		{"properties", 0, withProperty(ingest.MaxBag + 1), peer.TooLarge, "8193 bytes when encoded; at most 8192 are allowed"},
		{"properties in a batch", codec.FormatBatch, batch(plain(nil), withProperty(200_000)), peer.TooLarge, "message 1 of the batch"},
		{"messages of a batch", codec.FormatBatch, bytes.Repeat(batch(plain(nil)), 32_769), peer.TooLarge, "32769 messages; at most 32768 are allowed"},
		{"values that take no bytes", 0, bytes.Repeat(nulls, 100), peer.ArgumentError, "too many for its size of 1300 bytes"},
		{"such values in a batch", codec.FormatBatch, bytes.Repeat(batch(nulls), 100), peer.ArgumentError, "too many for its size of 13 bytes"},
	} {
		f.transfer(codec.Transfer{Handle: 2, MessageFormat: c.format}, uint32(i+1), c.payload)
		e := await[*codec.Disposition](f).State.Error
		if e == nil || e.Condition != c.want || !strings.Contains(e.Description, c.says) || len(l.published) > 0 {
			t.Fatalf("%s: %v with %d messages published, want %s that says %q", c.name, e, len(l.published), c.want, c.says)
		}
	}
	f.transfer(codec.Transfer{Handle: 2}, 6, withProperty(ingest.MaxBag))
	if p := next(t, l.published); len(p.Bag) != ingest.MaxBag {
		t.Errorf("properties at the limit arrive with %d bytes", len(p.Bag))
	}
}

func TestALargeBatchIsCheckedBeforeItsFirstPartIsPublished(t *testing.T) {
	f := newFrames(t, "d1")
	f.attach(2, "/devices/d1/messages/events")
	l := next(t, f.hub.links)
	good := bytes.Repeat(batch(plain([]byte("x"))), ingest.MaxPart+1)
	f.transfer(codec.Transfer{Handle: 2, MessageFormat: codec.FormatBatch}, 1, append(good, batch([]byte("no message"))...))
	if e := await[*codec.Disposition](f).State.Error; e == nil || !strings.Contains(e.Description, "message 1001 of the batch") || len(l.published) > 0 {
		t.Errorf("%v, with %d messages published", e, len(l.published))
	}
}
