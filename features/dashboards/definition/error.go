package definition

import (
	"fmt"

	"github.com/gemello/gemello/device"
)

// Error says which part of a dashboard is invalid. It wraps device.ErrArgument.
type Error struct {
	// List is "panels" or "variables", and Index is the position in that list. List is empty if the
	// error is about the dashboard itself.
	List  string
	Index int
	// Name is the title or ID of the panel, or the name of the variable. It may be empty.
	Name string
	// Key is the invalid field. It may be empty.
	Key string
	Err error
}

// Error returns a text such as: panel "Humidity": width: …
func (e *Error) Error() string {
	text := e.Err.Error()
	if e.Key != "" {
		text = e.Key + ": " + text
	}
	if e.List == "" {
		return text
	}
	item := e.List[:len(e.List)-len("s")]
	if e.Name == "" {
		return fmt.Sprintf("%s %d: %s", item, e.Index+1, text)
	}
	return fmt.Sprintf("%s %.60q: %s", item, e.Name, text)
}

// Unwrap returns the cause and device.ErrArgument.
func (e *Error) Unwrap() []error { return []error{e.Err, device.ErrArgument} }

func invalid(key, format string, args ...any) *Error {
	return &Error{Key: key, Err: fmt.Errorf(format, args...)}
}

// in places the error in an item of a list.
func (e *Error) in(list string, index int, name string) *Error {
	e.List, e.Index, e.Name = list, index, name
	return e
}
