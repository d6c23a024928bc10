package textfile

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// utf16Text encodes a text, with a mark or without.
func utf16Text(s string, order binary.AppendByteOrder, marked bool) []byte {
	var b []byte
	if marked {
		s = mark + s
	}
	for _, u := range utf16.Encode([]rune(s)) {
		b = order.AppendUint16(b, u)
	}
	return b
}

func TestDecodeUnderstandsWhatEditorsLeave(t *testing.T) {
	const want = "a: Büro 🏠\nb: 2\n"
	windows := strings.ReplaceAll(want, "\n", "\r\n")
	for name, in := range map[string][]byte{
		"as it is":                       []byte(want),
		"mark":                           []byte(mark + want),
		"Windows line ends":              []byte(windows),
		"mark and Windows line ends":     []byte(mark + windows),
		"old Macintosh line ends":        []byte(strings.ReplaceAll(want, "\n", "\r")),
		"two files with marks":           []byte(mark + "a: Büro 🏠\n" + mark + "b: 2\n"),
		"UTF-16, little-endian":          utf16Text(windows, binary.LittleEndian, true),
		"UTF-16, big-endian":             utf16Text(windows, binary.BigEndian, true),
		"UTF-16, little-endian, bare":    utf16Text(want, binary.LittleEndian, false),
		"UTF-16, big-endian, bare":       utf16Text(want, binary.BigEndian, false),
		"UTF-16 with marks of two files": append(utf16Text("a: Büro 🏠\n", binary.LittleEndian, true), utf16Text("b: 2\n", binary.LittleEndian, true)...),
	} {
		if got, err := Decode(in, nil); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	for _, short := range []string{"", "a", "ab", "\n"} {
		if got, err := Decode([]byte(short), nil); err != nil || string(got) != short {
			t.Errorf("%q: got %q, %v", short, got, err)
		}
	}
}

func TestDecodeRefusesOtherEncodingsWithTheirLine(t *testing.T) {
	for in, parts := range map[string][]string{
		"a\r\nb = 'B\xfcro'":               {"line 2", "0xfc", "'ü' in Windows-1252", "save the text as UTF-8"},
		"5 \x80":                           {"line 1", "'€'"},
		"B\x81ro":                          {"line 1", "0x81 is not UTF-8"},
		"\xff\xfe\x00\x00a\x00\x00\x00":    {"UTF-32"},
		"\xff\xfea\x00\n\x00\x00\xdcb\x00": {"line 2", "UTF-16"},
		"\xff\xfea\x00b":                   {"line 1", "UTF-16"},
	} {
		_, err := Decode([]byte(in), nil)
		if err == nil {
			t.Errorf("%q was taken", in)
			continue
		}
		for _, p := range parts {
			if !strings.Contains(err.Error(), p) {
				t.Errorf("%q: %v lacks %q", in, err, p)
			}
		}
	}
}

func TestSQLMayHaveTheNoBreakSpacesOfWindows1252(t *testing.T) {
	got, err := Decode([]byte("SELECT\xa0\xa0città FROM\xa0s"), SQLComments) // the second byte of à is 0xa0
	if want := "SELECT\u00a0\u00a0città FROM\u00a0s"; err != nil || string(got) != want {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := Decode([]byte("SELECT 'a\xa0b'"), SQLComments); err == nil {
		t.Error("a string is accepted in another encoding")
	}
}

func TestCommentsMayBeInAnyEncoding(t *testing.T) {
	got, err := Decode([]byte("-- im B\xfcro\nSELECT 'a' /* \x80 \x81 */"), SQLComments)
	if want := "-- im Büro\nSELECT 'a' /* € ? */"; err != nil || string(got) != want {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := Decode([]byte("-- im B\xfcro\nSELECT '-- B\xfcro'"), SQLComments); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("a string that looks like a comment: %v", err)
	}
}

// FuzzDecode checks that a text is either refused or read without a loss.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"a\r\nb", mark + "x", "\xff\xfea\x00", "\xfe\xff\x00a", "--\xfc\n'\xfc'", "/*/**/\xfc"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		for _, comments := range []Comments{nil, SQLComments, HashComments, TailComments} {
			out, err := Decode(bytes.Clone(in), comments)
			if err != nil {
				continue
			}
			if !utf8.Valid(out) || bytes.IndexByte(out, '\r') >= 0 {
				t.Fatalf("%q became %q", in, out)
			}
			if kind, _ := encodingOf(in); comments == nil && kind == bytewise && bytes.Count(out, []byte("\ufffd")) > bytes.Count(in, []byte("\ufffd")) {
				t.Fatalf("%q lost letters: %q", in, out)
			}
		}
	})
}
