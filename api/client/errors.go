package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/gemello/gemello/internal/printable"
)

// Error is an error response of the admin API.
type Error struct {
	Status  int    // HTTP status
	Code    string // the API's error code, such as DeviceNotFound
	Message string
	Body    []byte // the raw body; a failed import reports its progress there
}

// Error returns the message and the code as one line that is safe to print on a terminal.
func (e *Error) Error() string {
	lines := strings.FieldsFunc(e.Message, func(r rune) bool { return r == '\n' || r == '\r' || r == '\t' })
	return printable.Text(fmt.Sprintf("%s (%s)", strings.Join(lines, " "), e.Code))
}

// StatusOf returns the HTTP status if err is or wraps an *Error, and 0 otherwise.
func StatusOf(err error) int {
	if e := (*Error)(nil); errors.As(err, &e) {
		return e.Status
	}
	return 0
}

// ReadError reads the body of a failed response. The caller closes the body.
func ReadError(resp *http.Response) *Error {
	body, err := io.ReadAll(io.LimitReader(resp.Body, MaxResponseBytes))
	if err != nil {
		body = nil
	}
	return ParseError(resp.StatusCode, body)
}

// ParseError decodes an error body of the admin API. If the body has another format,
// the returned Error describes the HTTP status instead.
func ParseError(status int, body []byte) *Error {
	e := &Error{Status: status, Code: fmt.Sprintf("HTTP %d", status), Message: http.StatusText(status), Body: body}
	var decoded struct {
		Error struct{ Code, Message string }
	}
	if json.Unmarshal(body, &decoded) == nil && decoded.Error.Code != "" {
		e.Code, e.Message = decoded.Error.Code, decoded.Error.Message
	}
	return e
}
