package structured

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"math"
	"testing"
	"testing/iotest"
)

// The encoder of azure-storage-blob 12.31 for Python produced these messages.
const (
	emptyMessage = "01" + "2700000000000000" + "0100" + "0100" +
		"0100" + "0000000000000000" + "0000000000000000" +
		"0000000000000000"
	helloMessage = "01" + "2c00000000000000" + "0100" + "0100" +
		"0100" + "0500000000000000" + "68656c6c6f" + "5742520670857733" +
		"5742520670857733"
	helloInTwoSegments = "01" + "3e00000000000000" + "0100" + "0200" +
		"0100" + "0300000000000000" + "68656c" + "6785e49bfe2b11a8" +
		"0200" + "0200000000000000" + "6c6f" + "4ea703fb95d990e0" +
		"5742520670857733"
)

var examples = map[string]string{emptyMessage: "", helloMessage: "hello", helloInTwoSegments: "hello"}

func unhex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func decode(message io.Reader, messageSize int, contentSize int64) ([]byte, error) {
	r, err := NewReader(message, int64(messageSize), contentSize)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func encode(t testing.TB, content []byte) []byte {
	t.Helper()
	var message bytes.Buffer
	size := int64(len(content))
	n, err := Write(&message, bytes.NewReader(content), size)
	if err != nil || n != size || int64(message.Len()) != MessageSize(size) {
		t.Fatalf("wrote %d of %d content bytes in %d of %d message bytes: %v", n, size, message.Len(), MessageSize(size), err)
	}
	return message.Bytes()
}

func TestMessagesMatchThoseOfTheSDK(t *testing.T) {
	for text, want := range examples {
		message := unhex(t, text)
		got, err := decode(iotest.DataErrReader(iotest.OneByteReader(bytes.NewReader(message))), len(message), int64(len(want)))
		if err != nil || string(got) != want {
			t.Errorf("%s has the content %q, want %q: %v", text, got, want, err)
		}
	}
	for _, want := range []string{emptyMessage, helloMessage} {
		if got := hex.EncodeToString(encode(t, []byte(examples[want]))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestLargeContentIsSplitIntoSegments(t *testing.T) {
	for size, want := range map[int64]int64{usualSegmentSize: 1, usualSegmentSize + 1: 2, 1 << 40: math.MaxUint16} {
		if segmentSize, segments := layout(size); segments != want || segments*segmentSize < size {
			t.Errorf("%d bytes have %d segments of %d bytes, want %d segments", size, segments, segmentSize, want)
		}
	}
	content := bytes.Repeat([]byte("abc"), usualSegmentSize/3+1)
	message := encode(t, content)
	if got, err := decode(bytes.NewReader(message), len(message), int64(len(content))); err != nil || !bytes.Equal(got, content) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(content), err)
	}
}

func TestEveryDamageIsDetected(t *testing.T) {
	message := unhex(t, helloInTwoSegments)
	for bit := range 8 * len(message) {
		damaged := bytes.Clone(message)
		damaged[bit/8] ^= 1 << (bit % 8)
		if _, err := decode(bytes.NewReader(damaged), len(message), 5); !errors.Is(err, ErrFormat) && !errors.Is(err, ErrChecksum) {
			t.Errorf("a change of bit %d results in %v", bit, err)
		}
	}
	for size := range len(message) {
		if _, err := decode(bytes.NewReader(message[:size]), len(message), 5); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("a cut after %d bytes results in %v", size, err)
		}
	}
	for _, size := range []int64{-1, 0, 4, 6, math.MaxInt64} {
		if _, err := decode(bytes.NewReader(message), len(message), size); !errors.Is(err, ErrFormat) {
			t.Errorf("the content size %d results in %v", size, err)
		}
	}
	// The checksums are right, but the announced sizes include a byte that no segment has.
	padded := append(bytes.Clone(message), 0)
	padded[1]++
	if _, err := decode(bytes.NewReader(padded), len(padded), 6); !errors.Is(err, ErrFormat) {
		t.Errorf("a byte after the trailer results in %v", err)
	}
}

func FuzzReader(f *testing.F) {
	for text, content := range examples {
		f.Add(unhex(f, text), int64(len(content)))
	}
	f.Fuzz(func(t *testing.T, data []byte, size int64) {
		message := bytes.NewReader(data)
		content, err := decode(message, len(data), size)
		if int64(len(content)) > max(size, 0) || err == nil && (int64(len(content)) != size || message.Len() > 0) {
			t.Fatalf("read %d of %d bytes and left %d unread: %v", len(content), size, message.Len(), err)
		}
		wrapped := encode(t, data)
		if got, err := decode(bytes.NewReader(wrapped), len(wrapped), int64(len(data))); err != nil || !bytes.Equal(got, data) {
			t.Fatalf("%x came back as %x: %v", data, got, err)
		}
	})
}
