package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// mark is the byte order mark in UTF-8.
const mark = "\ufeff"

// EncodingError says where a text is not UTF-8.
type EncodingError struct {
	Line int
	Byte byte // 0: not to be told
}

func (e *EncodingError) Error() string {
	if e.Byte == 0 {
		return fmt.Sprintf("line %d is not UTF-8; save the text as UTF-8", e.Line)
	}
	looks := ""
	if r := windows1252(e.Byte); r != 0 {
		looks = fmt.Sprintf(" (%q in Windows-1252)", r)
	}
	return fmt.Sprintf("line %d: the byte 0x%02x%s is not UTF-8; save the text as UTF-8", e.Line, e.Byte, looks)
}

// Comments says which bytes of a text its reader skips, as pairs of offsets in order.
type Comments func(text []byte) [][2]int

// Decode returns a text as UTF-8 without byte order marks, with a line feed at the end
// of each line. The error is an *EncodingError when it is in another encoding than
// UTF-8 and UTF-16.
//
// Comments may be in any encoding, for they decide nothing: what is not UTF-8 there is
// taken for Windows-1252. A nil function is that of a text without comments.
func Decode(b []byte, comments Comments) ([]byte, error) {
	text, err := toUTF8(b)
	if err != nil {
		return nil, err
	}
	text = lineFeeds(text)
	if !utf8.Valid(text) && comments != nil {
		text = decodeComments(text, comments(text))
	}
	if err := checkUTF8(text, 1); err != nil {
		return nil, err
	}
	return text, nil
}

// ReadsBack reports whether [Decode] returns a text unchanged, so that a file can stand for the text.
// Such a text has no carriage return.
func ReadsBack(text string) bool {
	read, err := Decode([]byte(text), nil)
	return err == nil && string(read) == text
}

// toUTF8 decodes UTF-16 and leaves other bytes as they are, without the mark in front.
func toUTF8(b []byte) ([]byte, error) {
	kind, skip := encodingOf(b)
	switch b = b[skip:]; kind {
	case utf32:
		return nil, errUTF32
	case littleEndian, bigEndian:
		var d utf16Decoder
		d.big = kind == bigEndian
		out, err := d.decode(make([]byte, 0, len(b)), b)
		if err == nil {
			err = d.end()
		}
		return out, err
	}
	return b, nil
}

var errUTF32 = errors.New("the text is encoded as UTF-32; save it as UTF-8")

type encoding int

const (
	bytewise encoding = iota // UTF-8, or another one of single bytes
	littleEndian
	bigEndian
	utf32
)

// encodingOf looks at the first bytes of a text and returns how many of them are a
// mark. Without one, UTF-16 shows in zeros: every text that is read here begins with
// characters of ASCII.
func encodingOf(b []byte) (kind encoding, skip int) {
	zeros := func(at ...int) bool {
		for _, i := range at {
			if i < len(b) && b[i] != 0 {
				return false
			}
		}
		return true
	}
	switch {
	case bytes.HasPrefix(b, []byte{0xff, 0xfe, 0, 0}), bytes.HasPrefix(b, []byte{0, 0, 0xfe, 0xff}):
		return utf32, 0
	case bytes.HasPrefix(b, []byte{0xff, 0xfe}):
		return littleEndian, 2
	case bytes.HasPrefix(b, []byte{0xfe, 0xff}):
		return bigEndian, 2
	case bytes.HasPrefix(b, []byte(mark)):
		return bytewise, len(mark)
	case len(b) < 2 || len(b)%2 != 0 && len(b) < 4:
	case b[0] != 0 && zeros(1, 3) && (len(b) < 4 || b[2] != 0):
		return littleEndian, 0
	case b[1] != 0 && zeros(0, 2) && (len(b) < 4 || b[3] != 0):
		return bigEndian, 0
	}
	return bytewise, 0
}

// utf16Decoder turns UTF-16 into UTF-8, piece by piece.
type utf16Decoder struct {
	big  bool
	line int // line feeds that were seen
	held []byte
	high rune // the first half of a pair, 0 for none
}

func (d *utf16Decoder) decode(out, in []byte) ([]byte, error) {
	if len(d.held) > 0 && len(in) > 0 {
		in = append(d.held, in...)
		d.held = nil
	}
	for ; len(in) >= 2; in = in[2:] {
		r := rune(in[0]) | rune(in[1])<<8
		if d.big {
			r = rune(in[0])<<8 | rune(in[1])
		}
		if d.high != 0 {
			if r = utf16.DecodeRune(d.high, r); r == utf8.RuneError {
				return out, d.broken()
			}
			d.high = 0
		} else if utf16.IsSurrogate(r) {
			if r >= 0xdc00 {
				return out, d.broken()
			}
			d.high = r
			continue
		}
		if r == '\n' {
			d.line++
		}
		out = utf8.AppendRune(out, r)
	}
	d.held = append(d.held, in...)
	return out, nil
}

func (d *utf16Decoder) broken() error {
	return fmt.Errorf("line %d: incomplete UTF-16 character; save the text as UTF-8", d.line+1)
}

// end reports a text that ends within a character.
func (d *utf16Decoder) end() error {
	if len(d.held) > 0 || d.high != 0 {
		return d.broken()
	}
	return nil
}

// lineFeeds ends all lines with a line feed. A mark at the start of a line is from
// files that were put together and goes, too.
func lineFeeds(text []byte) []byte {
	if bytes.IndexByte(text, '\r') >= 0 {
		text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	if bytes.Contains(text, []byte("\n"+mark)) {
		text = bytes.ReplaceAll(text, []byte("\n"+mark), []byte("\n"))
	}
	return bytes.TrimPrefix(text, []byte(mark))
}

// decodeComments reads what is not UTF-8 between the offsets as Windows-1252.
func decodeComments(text []byte, comments [][2]int) []byte {
	out, done := make([]byte, 0, len(text)+64), 0
	for _, c := range comments {
		out = append(out, text[done:c[0]]...)
		for done = c[0]; done < c[1]; {
			r, n := utf8.DecodeRune(text[done:c[1]])
			if r == utf8.RuneError && n == 1 {
				r = windows1252(text[done])
			}
			if r == 0 {
				r = '?'
			}
			out = utf8.AppendRune(out, r)
			done += n
		}
	}
	return append(out, text[done:]...)
}

// checkUTF8 finds the first byte that is not UTF-8; first is the number of the text's
// first line.
func checkUTF8(text []byte, first int) error {
	if utf8.Valid(text) {
		return nil
	}
	for at := 0; ; {
		r, n := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && n == 1 {
			return &EncodingError{Line: first + bytes.Count(text[:at], []byte("\n")), Byte: text[at]}
		}
		at += n
	}
}

// windows1252 is the character of a byte above ASCII, 0 for none. Latin-1 has the same
// letters.
func windows1252(b byte) rune {
	if b >= 0xa0 {
		return rune(b)
	}
	const c1 = "€\x00‚ƒ„…†‡ˆ‰Š‹Œ\x00Ž\x00\x00‘’“”•–—˜™š›œ\x00žŸ"
	if b >= 0x80 {
		return []rune(c1)[b-0x80]
	}
	return 0
}
