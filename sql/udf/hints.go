package udf

import (
	"errors"
	"fmt"
	"regexp"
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

var moduleSyntax = regexp.MustCompile(`(?m)(^|[;}])\s*(export|import)[\s{*]`)

// withModuleHint adds advice to the syntax error of a file that is written as a module.
func withModuleHint(err error, code string) error {
	if !moduleSyntax.MatchString(code) {
		return err
	}
	return fmt.Errorf("%w; the file must be a plain script, so remove the word export, and copy imported code into the file", err)
}

// missingGlobalHint returns advice after a semicolon if an exception is about a global of browsers or Node.js.
func missingGlobalHint(message string) string {
	name, ok := strings.CutPrefix(strings.TrimSuffix(message, " is not defined"), "ReferenceError: ")
	if !ok {
		return ""
	}
	switch strings.Trim(name, "'") {
	case "structuredClone":
		return "; to copy a value, write JSON.parse(JSON.stringify(value))"
	case "setTimeout", "setInterval":
		return "; to continue later, use self.setTimer in an actor"
	case "require":
		return "; copy the required code into the file"
	}
	return ""
}
