package payload

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
)

var compressions = []Compression{Gzip, Zlib, Deflate}

func compress(t testing.TB, c Compression, level int, text string) []byte {
	t.Helper()
	var b bytes.Buffer
	var w io.WriteCloser
	var err error
	switch c {
	case Gzip:
		w, err = gzip.NewWriterLevel(&b, level)
	case Zlib:
		w, err = zlib.NewWriterLevel(&b, level)
	default:
		w, err = flate.NewWriter(&b, level)
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(w, text); errors.Join(err, w.Close()) != nil {
		t.Fatal("cannot compress the text")
	}
	return b.Bytes()
}

func TestEveryFormatIsReadInEveryCompression(t *testing.T) {
	const want = "{\"v\":1}\n{\"v\":2}"
	var d Decoder
	for text, format := range map[string]pipeline.Payload{
		`[{"v":1},{"v":2}]`: jsonFormat, want: jsonFormat, "\ufeff" + want + "\r\n\x00": jsonFormat,
		"v\n1\n2\n": csvFormat, "\xff\xfev\x00\n\x001\x00\n\x002\x00": csvFormat, "\x82\xa1av\x01\xa1av\x02": cborFormat,
	} {
		for _, c := range compressions {
			for _, level := range []int{flate.NoCompression, flate.BestSpeed, flate.BestCompression} {
				value := compress(t, c, level, text)
				for _, value := range [][]byte{value, append(value, 0, 0, 0)} {
					if got := decoded(&d, format, value); got != want {
						t.Errorf("%q in %s at level %d: %s", text, c, level, got)
					}
				}
			}
		}
	}
}

// These streams of raw deflate were written by zlib, which .NET's DeflateStream also uses.
func TestRawDeflateThatBeginsLikeAFormat(t *testing.T) {
	for name, value := range map[string]string{
		"like a CBOR map": "ab562a53b232ac0500", "like a CBOR array": "8bae562a53b232ac8d0500", "with a brace": "7bbf7b7fb552999295612d00",
	} {
		if got := decoded(new(Decoder), jsonFormat, fromHex(t, value)); got != `{"v":1}` {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAControlCharacterAsDelimiterIsText(t *testing.T) {
	format := pipeline.Payload{Format: pipeline.CSV, Delimiter: "\x1f", Columns: pipeline.ColumnsOf("a", "b")}
	const line, want = "307\x1f20.325", `{"a":307,"b":20.325}` // the line is also the start of a deflate stream
	for _, value := range [][]byte{[]byte(line), compress(t, Deflate, flate.BestSpeed, line)} {
		if got := decoded(new(Decoder), format, value); got != want {
			t.Errorf("%q: %s", value, got)
		}
	}
}

func TestGzipMembersAreJoined(t *testing.T) {
	value := slices.Concat(compress(t, Gzip, 1, "{\"v\":1}\n"), compress(t, Gzip, 1, "{\"v\":2}\n"))
	if got := decoded(new(Decoder), jsonFormat, value); got != "{\"v\":1}\n{\"v\":2}" {
		t.Error(got)
	}
}

func TestBrokenStreamsGiveNoEvents(t *testing.T) {
	var lines strings.Builder
	for i := range 100 {
		fmt.Fprintf(&lines, "{\"v\":%d}\n", i*i)
	}
	var d Decoder
	for _, c := range compressions {
		whole := compress(t, c, flate.BestSpeed, lines.String())
		first := len(whole) / 2 // raw deflate that is cut in its tables is just binary data
		if c != Deflate {
			first = 3
		}
		for n := first; n < len(whole); n++ {
			if got := decoded(&d, jsonFormat, whole[:n]); !strings.HasPrefix(got, "!!the "+string(c)+" stream is truncated") {
				t.Fatalf("%s, cut to %d of %d bytes: %.100s", c, n, len(whole), got)
			}
		}
		if got := decoded(&d, jsonFormat, append(whole, "more"...)); got != "!!the "+string(c)+" stream is corrupt: other data follows the end of the stream" {
			t.Errorf("%s with more data: %.100s", c, got)
		}
		if c != Deflate {
			whole[len(whole)-1]++
			if got := decoded(&d, jsonFormat, whole); !strings.HasSuffix(got, "invalid checksum") {
				t.Errorf("%s with a wrong checksum: %.100s", c, got)
			}
		}
	}
}

func TestDecompressionStopsAtTheLimit(t *testing.T) {
	largest := `{"v":"` + strings.Repeat("x", MaxDecompressed-8) + `"}`
	for _, c := range compressions {
		var d Decoder
		if got := decoded(&d, jsonFormat, compress(t, c, flate.BestSpeed, largest)); got != largest {
			t.Errorf("%s of the largest size: %.100s", c, got)
		}
		for _, text := range []string{largest + " ", strings.Repeat("\x00", 4*MaxDecompressed)} {
			bomb := compress(t, c, flate.BestSpeed, text)
			for _, p := range []pipeline.Payload{jsonFormat, csvFormat, cborFormat} {
				f := NewFormat(p)
				d.Reset(bomb)
				if _, err := d.Decode(&f); err == nil || !err.TooLarge || !err.Compression {
					t.Errorf("%s of %d bytes as %s: %v", c, len(text), p, err)
				}
			}
		}
		if n := cap(d.inflater.out); n > 2*MaxDecompressed {
			t.Errorf("%s: the buffer has grown to %d bytes", c, n)
		}
	}
}

func FuzzDecompress(f *testing.F) {
	for _, c := range compressions {
		for _, text := range []string{`[{"v":1},{"v":2}]`, "a,b\n1,2\n", "\xa1av\x01", strings.Repeat("{}\n", 2000)} {
			f.Add(compress(f, c, flate.BestSpeed, text))
		}
	}
	const limit = 4096
	var reused inflater
	var stream bytes.Buffer
	w, _ := gzip.NewWriterLevel(&stream, flate.NoCompression) // the level is valid
	f.Fuzz(func(t *testing.T, value []byte) {
		reused.done = false
		var fresh inflater
		for _, p := range []pipeline.Payload{jsonFormat, csvFormat, cborFormat} {
			format := NewFormat(p)
			got, c, err := reused.decompress(&format, value, limit)
			want, wantC, wantErr := fresh.decompress(&format, value, limit)
			if !bytes.Equal(got, want) || c != wantC || (err == nil) != (wantErr == nil) || err != nil && *err != *wantErr {
				t.Fatalf("a reused inflater gives %q, %q, %v, but a new one gives %q, %q, %v", got, c, err, want, wantC, wantErr)
			}
			if c == "" && !bytes.Equal(got, value) || c != "" && len(got) > limit {
				t.Fatalf("%d bytes with the compression %q", len(got), c)
			}
		}
		stream.Reset()
		w.Reset(&stream)
		if _, err := w.Write(value); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress the value")
		}
		reused.done = false
		got, _, err := reused.decompress(&Format{}, stream.Bytes(), limit)
		if fits := len(value) <= limit; fits && (err != nil || !bytes.Equal(got, value)) || !fits && (err == nil || !err.TooLarge) {
			t.Fatalf("%d bytes in gzip give %d bytes and the error %v", len(value), len(got), err)
		}
	})
}

// BenchmarkDecode measures usual payloads, and the small ones that cost the most.
func BenchmarkDecode(b *testing.B) {
	const reading = `{"time":"2026-01-02T03:04:05Z","temperature":21.37,"status":"ok"}`
	gzipped := func(text string) []byte { return compress(b, Gzip, flate.BestCompression, text) }
	for _, c := range []struct {
		name   string
		format pipeline.Payload
		value  []byte
	}{
		{"csv", csvFormat, []byte("time,temperature,status\n2026-01-02T03:04:05Z,21.37,ok\n")},
		{"cbor", cborFormat, []byte("\xa3dtime\xc1\x1a\x69\x57\x35\xa5ktemperature\xfb\x40\x35\x5e\xb8\x51\xeb\x85\x1ffstatusbok")},
		{"gzip", jsonFormat, gzipped(reading)},
		{"bomb", jsonFormat, gzipped(strings.Repeat("\x00", 2*MaxDecompressed))},
		{"bomb-of-cells", csvFormat, gzipped("a\n" + strings.Repeat(",\n", MaxDecompressed/2-1))},
		{"bomb-of-items", cborFormat, gzipped("\xa1av\x9f" + strings.Repeat("\x01", MaxDecompressed-5) + "\xff")},
	} {
		b.Run(c.name, func(b *testing.B) {
			var d Decoder
			f := NewFormat(c.format)
			b.ReportAllocs()
			for b.Loop() {
				d.Reset(c.value)
				_, _ = d.Decode(&f) // a bomb gives an error
			}
		})
	}
}
