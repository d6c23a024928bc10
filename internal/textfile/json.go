package textfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// JSONError says where a text is not JSON. Line and Column count from 1.
type JSONError struct {
	Line, Column int
	Cause        string
}

func (e *JSONError) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Cause)
}

// CheckJSON returns nil for one JSON value, and a *JSONError for what is none.
func CheckJSON(text []byte) error {
	if json.Valid(text) {
		return nil
	}
	var value json.RawMessage
	err := json.Unmarshal(text, &value)
	var wrong *json.SyntaxError
	if !errors.As(err, &wrong) {
		return err
	}
	switch first := json.NewDecoder(bytes.NewReader(text)).Decode(&value); {
	case errors.Is(first, io.EOF):
		return &JSONError{1, 1, "the JSON text is empty"}
	case errors.Is(first, io.ErrUnexpectedEOF):
		return jsonError(text, len(text), "unexpected end of JSON: a bracket or quotation mark is not closed")
	}
	at := int(min(max(wrong.Offset-1, 0), int64(len(text)-1))) // Offset counts the character itself
	for at > 0 && !utf8.RuneStart(text[at]) {
		at--
	}
	before := bytes.TrimRight(text[:at], " \t\n\r")
	if comma := len(before) - 1; comma >= 0 && before[comma] == ',' && (text[at] == '}' || text[at] == ']') {
		return jsonError(text, comma, "JSON does not allow a trailing comma")
	}
	if hint := habit(text[at:]); hint != "" {
		return jsonError(text, at, hint)
	}
	cause := wrong.Error()
	if r, size := utf8.DecodeRune(text[at:]); size > 1 { // encoding/json names the first byte as if it were a character
		cause = strings.Replace(cause, strconv.QuoteRune(rune(text[at])), strconv.QuoteRune(r), 1)
	}
	return jsonError(text, at, cause)
}

// habit says what to do about forms of other languages, and of editors, that begin a
// text; "" is none that people have.
func habit(text []byte) string {
	first, _ := utf8.DecodeRune(text)
	word, _, _ := bytes.Cut(text, []byte("\n"))
	if end := bytes.IndexFunc(word, func(r rune) bool { return !unicode.IsLetter(r) }); end >= 0 {
		word = word[:end]
	}
	switch {
	case first == '`':
		return "this is a Markdown code fence; remove the lines with ```"
	case first == '/' || first == '#':
		return "JSON does not allow comments; remove the comment"
	case strings.ContainsRune("'’‘“”„«»", first):
		return `JSON names and strings must be in straight double quotation marks (")`
	case slices.Contains([]string{"NaN", "Infinity", "None", "undefined", "nil", "NULL"}, string(word)):
		return string(word) + " is not a JSON value; write null or a string"
	case slices.Contains([]string{"True", "False", "TRUE", "FALSE"}, string(word)):
		return string(word) + " is not a JSON value; write " + strings.ToLower(string(word))
	}
	return ""
}

func jsonError(text []byte, at int, cause string) error {
	line, column := place(text, at)
	return &JSONError{line, column, cause}
}

// Position names a place of a text as people count it: lines from 1, and characters of
// the line from 1.
func Position(text []byte, at int) string {
	line, column := place(text, at)
	return fmt.Sprintf("line %d, column %d", line, column)
}

func place(text []byte, at int) (line, column int) {
	before := text[:min(at, len(text))]
	return bytes.Count(before, []byte("\n")) + 1, utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:]) + 1
}
