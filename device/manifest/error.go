package manifest

import (
	"errors"
	"fmt"
)

// The codes of lastDesiredStatus in the reported properties of both system modules.
const (
	CodeApplied    = 200
	CodeUnreadable = 400
	CodeSchema     = 412 // the schemaVersion is not supported
	CodeEmpty      = 417 // there is no deployment yet
	CodeFailed     = 500 // a step failed, such as pulling an image
)

// Error says why a deployment cannot be applied.
type Error struct {
	Code   int
	Module string // the module at fault, if there is one
	Route  string // the route at fault, if there is one
	Cause  string
}

func (e *Error) Error() string {
	switch {
	case e.Module != "":
		return fmt.Sprintf("module %.128q: %s", e.Module, e.Cause)
	case e.Route != "":
		return fmt.Sprintf("route %.128q: %s", e.Route, e.Cause)
	}
	return e.Cause
}

// Unreadable returns an error with the code 400. Drivers use it for settings that are malformed.
func Unreadable(format string, args ...any) error {
	return &Error{Code: CodeUnreadable, Cause: fmt.Sprintf(format, args...)}
}

// Code returns the status code for the outcome of a deployment: 200 for nil, the code of an
// [*Error], and 500 for any other error.
func Code(err error) int {
	if err == nil {
		return CodeApplied
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return CodeFailed
}

// InModule returns err as an [*Error] that names the module. The code stays the same.
func InModule(name string, err error) error {
	if e, ok := errors.AsType[*Error](err); ok && e.Module == name {
		return err
	}
	return &Error{Code: Code(err), Module: name, Cause: err.Error()}
}
