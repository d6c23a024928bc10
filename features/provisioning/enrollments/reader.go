package enrollments

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/textfile"
)

// maxObject limits the text of one enrollment, in bytes.
const maxObject = 1 << 20

// entry is the text of one enrollment in a file. The text is valid until the next entry is read.
type entry struct {
	line  int // where the text begins, from 1
	text  []byte
	fault error // why the text cannot be used; the entries after it can
}

// headBytes is how much of a file decides its form.
const headBytes = 1024

// spread matches the beginning of a file whose objects can span lines: an array of objects, or an
// indented object.
var spread = regexp.MustCompile(`^\s*(\[\s*[{\]]|\{[ \t]*[\r\n]\s*")`)

// entries reads a file with one JSON object per line, or with arrays and indented objects as the
// Azure CLI prints them. The sequence ends after an error.
//
// The beginning of the file decides between the two forms. If objects could always span lines, one
// line with a missing brace would swallow all lines after it.
func entries(r io.Reader) iter.Seq2[entry, error] {
	return func(yield func(entry, error) bool) {
		in, err := textfile.NewReader(r)
		if err != nil {
			yield(entry{}, err)
			return
		}
		// Peek consumes a read error, which must still end the import after the text before it.
		head, err := in.Peek(headBytes)
		read := readLines
		if spread.Match(head) {
			read = readSpread
		}
		if err != nil {
			in = bufio.NewReader(io.MultiReader(bytes.NewReader(head), failing{err}))
		}
		if err := read(in, func(e entry) bool { return yield(e, nil) }); err != nil {
			yield(entry{}, err)
		}
	}
}

type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

func readLines(in *bufio.Reader, yield func(entry) bool) error {
	lines := textfile.NewLines(in, maxObject)
	for lines.Next() {
		text, fault := lines.Line()
		if text = bytes.TrimSpace(text); (len(text) > 0 || fault != nil) && !yield(entry{lines.Number(), text, fault}) {
			return nil
		}
	}
	return lines.Err()
}

// readSpread finds the objects by counting braces. It leaves the rest of the syntax to the decoder,
// so that a mistake inside an object rejects only that object.
func readSpread(in *bufio.Reader, yield func(entry) bool) error {
	var (
		e                 entry
		line              = 1
		arrays, depth     int
		inString, escaped bool
		previous          rune
	)
	for {
		c, size, err := in.ReadRune()
		switch {
		case errors.Is(err, io.EOF) && depth > 0:
			return fmt.Errorf("the input ends inside the object that begins in line %d, so the input is probably incomplete", e.line)
		case errors.Is(err, io.EOF) && arrays > 0:
			return errors.New("the input ends before the closing bracket of the array, so it is probably incomplete")
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		if c == '\r' || c == '\n' && previous != '\r' {
			line++
		}
		previous = c
		if depth == 0 {
			switch {
			case c == '{':
				e = entry{line: line, text: e.text[:0]}
			case c == '[':
				arrays++
				continue
			case c == ']' && arrays > 0:
				arrays--
				continue
			case c == ',', c == ' ', c == '\t', c == '\r', c == '\n', c == '\uFEFF':
				continue
			default:
				return fmt.Errorf("line %d: expected a JSON object, but found %q", line, c)
			}
		}
		switch {
		case e.fault != nil:
		case c == utf8.RuneError && size == 1:
			e.fault = &textfile.EncodingError{Line: line}
		case len(e.text) >= maxObject:
			e.fault = fmt.Errorf("the imported JSON object has more than %d bytes", maxObject)
		default:
			e.text = utf8.AppendRune(e.text, c)
		}
		switch {
		case escaped:
			escaped = false
		case inString:
			// A string cannot span lines, so a missing quotation mark affects only its own line.
			escaped, inString = c == '\\', c != '"' && c != '\r' && c != '\n'
		case c == '"':
			inString = true
		case c == '{':
			depth++
		case c == '}':
			if depth--; depth == 0 && !yield(e) {
				return nil
			}
		}
	}
}
