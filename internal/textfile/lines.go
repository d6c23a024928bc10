package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// Lines reads a text line by line that may be larger than memory. A line that is too
// long or in another encoding is a fault of its own: the lines behind it are read.
type Lines struct {
	in     *bufio.Reader
	limit  int
	line   []byte
	number int
	long   bool
	cr     bool // the last line ended in a carriage return; a line feed belongs to it
	err    error
}

// NewLines returns the lines of a text; limit is what one may have in bytes of UTF-8.
func NewLines(r io.Reader, limit int) *Lines {
	in, err := NewReader(r)
	return &Lines{in: in, limit: limit, err: err}
}

// NewReader returns a stream of text without its byte order mark, and converted to UTF-8 if it is
// UTF-16. It neither checks the text nor changes its line endings.
func NewReader(r io.Reader) (*bufio.Reader, error) {
	in := bufio.NewReaderSize(r, 64<<10)
	head, _ := in.Peek(4) // an error comes again when it is read
	kind, skip := encodingOf(head)
	_, _ = in.Discard(skip) // bytes that are buffered
	switch kind {
	case utf32:
		return nil, errUTF32
	case littleEndian, bigEndian:
		return bufio.NewReaderSize(&utf16Reader{in: in, decoder: utf16Decoder{big: kind == bigEndian}}, 64<<10), nil
	}
	return in, nil
}

// Next goes on to the next line and reports whether there is one.
func (l *Lines) Next() bool {
	l.line, l.long = l.line[:0], false
	for begun := false; l.err == nil; {
		if _, err := l.in.Peek(1); errors.Is(err, io.EOF) {
			if begun {
				l.number++
			}
			return begun
		} else if err != nil {
			l.err = err // what there is of the line is a part of it
			break
		}
		chunk, _ := l.in.Peek(l.in.Buffered()) // reads nothing
		if l.cr && chunk[0] == '\n' {
			l.cr = false
			_, _ = l.in.Discard(1)
			continue
		}
		l.cr, begun = false, true
		end := bytes.IndexAny(chunk, "\r\n")
		if end < 0 {
			l.keep(chunk)
			_, _ = l.in.Discard(len(chunk))
			continue
		}
		l.keep(chunk[:end])
		l.cr = chunk[end] == '\r'
		_, _ = l.in.Discard(end + 1)
		l.number++
		return true
	}
	return false
}

func (l *Lines) keep(part []byte) {
	if l.long = l.long || len(l.line)+len(part) > l.limit; !l.long {
		l.line = append(l.line, part...)
	}
}

// Line returns the text of the line until the next call of Next, without its end. The
// error says why it can't be used.
func (l *Lines) Line() ([]byte, error) {
	if l.long {
		return nil, fmt.Errorf("the line has more than %d bytes", l.limit)
	}
	text := bytes.TrimPrefix(l.line, []byte(mark)) // of files that were put together
	if err := checkUTF8(text, l.number); err != nil {
		return nil, err
	}
	return text, nil
}

// Number is that of the line, from 1.
func (l *Lines) Number() int { return l.number }

// Err is why the lines ended early; nil: they are all read.
func (l *Lines) Err() error { return l.err }

// utf16Reader turns a stream of UTF-16 into one of UTF-8.
type utf16Reader struct {
	in      io.Reader
	decoder utf16Decoder
	buf     [16 << 10]byte
	out     []byte // decoded and not read yet
	err     error
}

func (u *utf16Reader) Read(p []byte) (int, error) {
	for len(u.out) == 0 && u.err == nil {
		n, err := u.in.Read(u.buf[:])
		u.out, u.err = u.decoder.decode(u.out[:0], u.buf[:n])
		if u.err == nil && errors.Is(err, io.EOF) {
			if u.err = u.decoder.end(); u.err == nil {
				u.err = io.EOF
			}
		} else if u.err == nil {
			u.err = err
		}
	}
	if len(u.out) > 0 {
		n := copy(p, u.out)
		u.out = u.out[n:]
		return n, nil
	}
	return 0, u.err
}
