package udf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// thrownError describes an exception that a function has thrown.
type thrownError string

func (e thrownError) Error() string { return string(e) }

// withTimeHint adds advice to an exception if the function got a time as a string. Azure passes such
// a time as a Date. Most records hold some time, so a time inside a record or array counts only for a
// TypeError, which is what a method of Date gives on a string.
func withTimeHint(err error, args []windows.Value) error {
	thrown, ok := errors.AsType[thrownError](err)
	if !ok {
		return err
	}
	suspect := isTimeText
	if strings.HasPrefix(string(thrown), "TypeError") {
		suspect = holdsTimeText
	}
	if !slices.ContainsFunc(args, suspect) {
		return err
	}
	return fmt.Errorf("%w; the function got a time as a string, so if it expects a Date, pass CAST(… AS datetime)", err)
}

func isTimeText(v windows.Value) bool {
	if v.Kind() != windows.String {
		return false
	}
	_, ok := windows.ParseExtendedTime(v.Str())
	return ok
}

func holdsTimeText(v windows.Value) bool {
	switch v.Kind() {
	case windows.Record:
		return slices.ContainsFunc(v.Record().Fields, func(f windows.Field) bool { return holdsTimeText(f.Value) })
	case windows.Array:
		return slices.ContainsFunc(v.Array(), holdsTimeText)
	}
	return isTimeText(v)
}

// withRowTimeHint adds advice to an exception that a method of Date may have caused on a string.
func withRowTimeHint(err error, row windows.Value) error {
	if thrown, ok := errors.AsType[thrownError](err); ok && strings.HasPrefix(string(thrown), "TypeError: not a function") && holdsTimeText(row) {
		return fmt.Errorf("%w; the row has a time as a string, so if the code expects a Date, use new Date(…)", err)
	}
	return err
}
