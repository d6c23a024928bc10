package edgebatch

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

func example() *Batch {
	return &Batch{ID: 0x0102030405060708, Previous: 0x1112131415161718, Repeat: true, Messages: []Message{
		{Offset: 300, Device: "a", Generation: "7", Auth: "device;sas", Bag: "k=v", Body: []byte("one")},
		{Offset: 301, Device: "b", Module: "m", Model: "x", Body: []byte{}},
		{Offset: 305, Device: "a", Generation: "7", Auth: "device;sas", Body: []byte("2")},
	}}
}

const (
	exampleHeader  = "\x01\x01\x01\x02\x03\x04\x05\x06\x07\x08\x11\x12\x13\x14\x15\x16\x17\x18"
	exampleColumns = "\x03\x02" + "\x01a\x00\x017\x0adevice;sas\x00" + "\x01b\x01m\x00\x00\x01x" +
		"\xac\x02\x01\x04" + "\x00\x02\x01" + "\x03\x00\x00" + "\x03\x00\x01" + "k=v" + "one2"
)

func encode(t testing.TB, b *Batch) []byte {
	t.Helper()
	payload, err := new(Encoder).Append(nil, b)
	if err != nil {
		t.Fatal(err)
	}
	return payload
}

// pack compresses columns with the standard library, and claims a size for them.
func pack(columns string, size int) []byte {
	out := bytes.NewBuffer(binary.AppendUvarint([]byte(exampleHeader), uint64(size)))
	w, _ := flate.NewWriter(out, flate.BestSpeed)
	io.WriteString(w, columns)
	w.Close()
	return out.Bytes()
}

// The compressed bytes depend on the library's version, so the test compares what they decompress to.
func TestBytesOfABatch(t *testing.T) {
	compressed, ok := bytes.CutPrefix(encode(t, example()), append([]byte(exampleHeader), byte(len(exampleColumns))))
	columns, err := io.ReadAll(flate.NewReader(bytes.NewReader(compressed)))
	if !ok || err != nil || string(columns) != exampleColumns {
		t.Errorf("header matches: %v; columns: %q, %v", ok, columns, err)
	}
	if got, err := Decode(pack(exampleColumns, len(exampleColumns))); err != nil || !reflect.DeepEqual(got, example()) {
		t.Errorf("decoded %+v, %v", got, err)
	}
}

func TestBytesOfAnAnswer(t *testing.T) {
	a := Answer{ID: 0x0102030405060708, Appended: 300, Known: 2, Refused: 1}
	b := a.Append(nil)
	if got := hex.EncodeToString(b); got != "010102030405060708ac020201" {
		t.Errorf("encoded as %s", got)
	}
	if got, err := DecodeAnswer(append(b, "later"...)); got != a || err != nil {
		t.Errorf("decoded %+v, %v", got, err)
	}
	for n := range b {
		if _, err := DecodeAnswer(b[:n]); !errors.Is(err, ErrInvalid) {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
}

func TestDecodeRefusesHostilePayloads(t *testing.T) {
	whole := func(columns string) []byte { return pack(columns, len(columns)) }
	many := func(n int, model string) []byte {
		messages := make([]Message, n)
		for i := range messages {
			messages[i] = Message{Offset: int64(i), Model: model}
		}
		return whole(string(appendColumns(nil, messages)))
	}
	good := encode(t, example())
	cases := map[string][]byte{
		"a later version":          append([]byte{2}, good[1:]...),
		"an unknown flag":          append([]byte{1, 2}, good[2:]...),
		"no ID":                    append(append([]byte{1, 0}, make([]byte, 8)...), good[10:]...),
		"bytes after the end":      append(bytes.Clone(good), 0),
		"a size above the limit":   pack("", MaxBytes+1),
		"more data than claimed":   pack(exampleColumns+strings.Repeat("\x00", 2*MaxBytes), len(exampleColumns)),
		"bytes after the bodies":   whole(exampleColumns + "x"),
		"a missing body":           whole(exampleColumns[:len(exampleColumns)-1]),
		"an unknown sender":        whole(strings.Replace(exampleColumns, "\x00\x02\x01", "\x00\x04\x01", 1)),
		"an offset twice":          whole(strings.Replace(exampleColumns, "\x02\x01\x04", "\x02\x00\x04", 1)),
		"too many messages":        many(MaxMessages+1, ""),
		"a large sender, repeated": many(MaxMessages, strings.Repeat("m", 1000)),
	}
	for n := range good {
		cases[fmt.Sprint("the first ", n, " bytes")] = good[:n]
	}
	for name, payload := range cases {
		if _, err := Decode(payload); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTheLargestBatchFitsThePayloadLimit(t *testing.T) {
	b := &Batch{ID: 1, Messages: []Message{{Body: make([]byte, MaxBytes-messageOverhead)}}}
	if _, err := rand.NewChaCha8([32]byte{}).Read(b.Messages[0].Body); err != nil {
		t.Fatal(err)
	}
	payload := encode(t, b)
	if got, err := Decode(payload); len(payload) > MaxPayload || err != nil || !reflect.DeepEqual(got, b) {
		t.Errorf("%d bytes, %v", len(payload), err)
	}
	b.Messages[0].Bag = "x"
	if _, err := new(Encoder).Append(nil, b); !errors.Is(err, ErrInvalid) {
		t.Errorf("one more byte: %v", err)
	}
}

// The readings have the form of those of "gemello simulate".
func TestABacklogTakesLessThanHalfOfItsBodies(t *testing.T) {
	for _, devices := range []int{1, 10, 100, 1000} {
		rng := rand.New(rand.NewPCG(1, 2))
		generations := make([]string, devices)
		for i := range generations {
			generations[i] = fmt.Sprint(639_000_000_000_000_000 + rng.Int64N(1e12))
		}
		b, bodies, at := &Batch{ID: 1}, 0, time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
		for i := range 1000 {
			at = at.Add(time.Duration(rng.Int64N(int64(2*time.Second) / int64(devices))))
			id := fmt.Sprintf("sim-%d", i%devices)
			body := fmt.Appendf(nil, `{"deviceId":%q,"time":%q,"temperature":%.2f,"humidity":%.1f,"seq":%d}`,
				id, at.Format("2006-01-02T15:04:05.000Z"), 15+10*rng.Float64(), 50+20*rng.Float64(), i/devices+1)
			accepted := at.Add(time.Duration(rng.Int64N(int64(5 * time.Millisecond)))).Format("2006-01-02T15:04:05.000Z")
			b.Messages = append(b.Messages, Message{
				Offset: int64(i + i/10), Device: id, Generation: generations[i%devices], Auth: "device;sas", Body: body,
				Bag: "%24.ct=application%2Fjson&%24.ce=utf-8&%24.ctime=" + strings.ReplaceAll(accepted, ":", "%3A"),
			})
			bodies += len(body)
		}
		size := len(encode(t, b))
		t.Logf("%d devices: %d bytes for %d bytes of bodies", devices, size, bodies)
		if 2*size >= bodies {
			t.Error("that is more than half")
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(encode(f, example()))
	f.Add([]byte(exampleColumns))
	f.Add(Answer{ID: 1, Appended: 1}.Append(nil))
	var e Encoder
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = DecodeAnswer(data)
		for _, payload := range [][]byte{data, pack(string(data), len(data))} {
			b, err := Decode(payload)
			if err != nil {
				continue
			}
			again, err := e.Append(nil, b)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := Decode(again); err != nil || !reflect.DeepEqual(got, b) {
				t.Fatalf("%+v became %+v, %v", b, got, err)
			}
		}
	})
}
