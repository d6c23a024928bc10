package backupfile

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"
)

func sample(t testing.TB) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := NewWriter(&out, &Header{
		Hub: "h", HubID: "07", Partitions: 1, Created: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Positions: []Position{{41, 42}},
	}, sampleKey())
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range sampleEntries() {
		if err := w.Add(&e); err != nil {
			t.Fatal(err)
		}
	}
	if s, err := w.Close(); err != nil || s != (Summary{States: 1, Settings: 1, Files: 1}) {
		t.Fatalf("%+v, %v", s, err)
	}
	return out.Bytes()
}

func sampleKey() []byte { return []byte("0123456789abcdef0123456789abcdef") }

func sampleEntries() []Entry {
	return []Entry{
		{Kind: KindState, Key: "d1", Value: []byte{1, 2, 3}},
		{Kind: KindSetting, Key: "hub", Value: []byte(`{"id":"07"}`)},
		{Kind: KindFile, Key: "hub.key", Value: []byte("k")},
	}
}

func readAll(b []byte) (h Header, entries []Entry, err error) {
	r, err := NewReader(bytes.NewReader(b))
	if err != nil {
		return h, nil, err
	}
	for {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			return r.Header, entries, nil
		}
		if err != nil {
			return r.Header, entries, err
		}
		entries = append(entries, *e)
	}
}

func TestABackupReadsAsItWasWritten(t *testing.T) {
	h, entries, err := readAll(sample(t))
	if err != nil || h.Hub != "h" || h.Positions[0] != (Position{41, 42}) || !reflect.DeepEqual(entries, sampleEntries()) {
		t.Errorf("%+v %+v %v", h, entries, err)
	}
}

func TestEveryCutAndEveryFlippedByteIsFound(t *testing.T) {
	whole := sample(t)
	for n := range whole {
		if _, _, err := readAll(whole[:n]); n >= len(magic) && !errors.Is(err, ErrPartial) || err == nil {
			t.Errorf("cut to %d of %d bytes: %v", n, len(whole), err)
		}
		bad := bytes.Clone(whole)
		bad[n] ^= 0x40
		if _, _, err := readAll(bad); err == nil {
			t.Errorf("byte %d flipped: no error", n)
		}
	}
	if _, _, err := readAll(append(bytes.Clone(whole), 0)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a byte too many: %v", err)
	}
	if _, _, err := readAll([]byte("gemello backup 6")); !errors.Is(err, ErrFormat) {
		t.Errorf("another version: %v", err)
	}
}

// documented returns an example of the page.
func documented(t *testing.T, name string) []byte {
	t.Helper()
	page, err := os.ReadFile("../../docs/internals/formats/backup.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, ok := strings.Cut(string(page), "```hex "+name+"\n")
	if !ok {
		t.Fatalf("the page has no example %q", name)
	}
	text, _, _ = strings.Cut(text, "```")
	var digits strings.Builder
	for line := range strings.Lines(text) {
		bytesOf, _, _ := strings.Cut(line, "#")
		digits.WriteString(strings.Join(strings.Fields(bytesOf), ""))
	}
	b, err := hex.DecodeString(digits.String())
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestTheDocumentedExampleIsWhatIsWritten(t *testing.T) {
	if got, want := documented(t, "backup"), sample(t); !bytes.Equal(got, want) {
		t.Errorf("the page has\n%x\nwritten is\n%x", got, want)
	}
}

func TestABackupOfTheFirstVersionReads(t *testing.T) {
	h, entries, err := readAll(documented(t, "backup 1"))
	if err != nil || h.Hub != "h" || !reflect.DeepEqual(entries, sampleEntries()) {
		t.Errorf("%+v %+v %v", h, entries, err)
	}
}

func withAlarm(t testing.TB, announced bool) ([]byte, []Entry) {
	t.Helper()
	var out bytes.Buffer
	h, _, _ := readAll(sample(t))
	h.WithAlarms = announced
	entries := []Entry{sampleEntries()[1], {Kind: KindAlarm, Key: "a", Value: []byte("{}")}}
	w, err := NewWriter(&out, &h, sampleKey())
	if err == nil {
		err = errors.Join(w.Add(&entries[0]), w.Add(&entries[1]))
	}
	if err == nil {
		_, err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.Bytes(), entries
}

func TestAlarmsMakeABackupOfTheThirdVersion(t *testing.T) {
	written, want := withAlarm(t, true)
	if page := documented(t, "backup 3"); !bytes.Equal(page, written) {
		t.Errorf("the page has\n%x\nwritten is\n%x", page, written)
	}
	if h, entries, err := readAll(written); err != nil || !h.WithAlarms || !reflect.DeepEqual(entries, want) {
		t.Errorf("%+v %+v %v", h, entries, err)
	}
	r, err := NewReader(bytes.NewReader(written))
	for err == nil {
		_, err = r.Next()
	}
	if own, other := r.Verify(sampleKey()), r.Verify([]byte("other")); own != nil || !errors.Is(other, ErrForeign) {
		t.Errorf("with the hub's key: %v; with another key: %v", own, other)
	}
	unannounced, _ := withAlarm(t, false)
	if _, _, err := readAll(unannounced); !errors.Is(err, ErrCorrupt) {
		t.Errorf("an alarm record in the second version: %v", err)
	}
}

func FuzzReader(f *testing.F) {
	third, _ := withAlarm(f, true)
	f.Add(third)
	f.Add(sample(f))
	f.Add([]byte(magicV1))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, entries, err := readAll(b)
		if err == nil && len(entries) > len(b) {
			t.Errorf("%d entries of %d bytes", len(entries), len(b))
		}
	})
}

func TestTheMQTTBrokerMakesABackupOfTheFourthVersion(t *testing.T) {
	checkNewKind(t, "backup 4", Entry{Kind: KindMQTT, Key: "h", Value: []byte("\x01{}")}, func(h *Header) *bool { return &h.WithMQTT })
}

func TestAnotherTopicMakesABackupOfTheFifthVersion(t *testing.T) {
	checkNewKind(t, "backup 5", Entry{Kind: KindTopic, Key: "h.t/k", Value: []byte("v")}, func(h *Header) *bool { return &h.WithTopics })
}

func TestAnActorMakesABackupOfTheFifthVersion(t *testing.T) {
	checkNewKind(t, "backup with an actor", Entry{Kind: KindActor, Key: "0123456789abcdef/", Value: []byte("1")}, func(h *Header) *bool { return &h.WithTopics })
}

// checkNewKind compares a backup of one entry with an example, and checks that the version before refuses the entry.
func checkNewKind(t *testing.T, example string, e Entry, announced func(*Header) *bool) {
	want := []Entry{e}
	write := func(h Header) []byte {
		var out bytes.Buffer
		w, err := NewWriter(&out, &h, sampleKey())
		if err == nil {
			err = w.Add(&want[0])
		}
		if err == nil {
			_, err = w.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	page := documented(t, example)
	h, entries, err := readAll(page)
	if err != nil || !*announced(&h) || !reflect.DeepEqual(entries, want) {
		t.Fatalf("%+v %+v %v", h, entries, err)
	}
	if written := write(h); !bytes.Equal(page, written) {
		t.Errorf("the page has\n%x\nwritten is\n%x", page, written)
	}
	*announced(&h) = false
	if _, _, err := readAll(write(h)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("the entry in the version before: %v", err)
	}
}
