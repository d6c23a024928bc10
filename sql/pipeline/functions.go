package pipeline

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Limits of the user functions of one pipeline.
const (
	MaxFunctions     = 100
	MaxFunctionBytes = 128 << 10 // of all their code together
)

// Functions holds the JavaScript code of a pipeline's user functions by name. Like [Names], it is
// the text of a JSON object, so that definitions can be compared.
type Functions string

// FunctionsOf returns the functions of a map from names to code.
func FunctionsOf(code map[string]string) Functions { return Functions(NamesOf(code)) }

// Map returns the code by name.
func (f Functions) Map() map[string]string { return Names(f).Map() }

// Names returns the names of the functions, sorted.
func (f Functions) Names() []string { return slices.Sorted(maps.Keys(f.Map())) }

// MarshalJSON writes an object.
func (f Functions) MarshalJSON() ([]byte, error) { return Names(f).MarshalJSON() }

// UnmarshalJSON reads an object.
func (f *Functions) UnmarshalJSON(b []byte) error { return (*Names)(f).UnmarshalJSON(b) }

// String lists the names without the code.
func (f Functions) String() string { return strings.Join(f.Names(), ", ") }

// validate checks the names and the size. Only a JavaScript engine can check the code.
func (f Functions) validate() *Error {
	if f == "" {
		return nil
	}
	wrong := func(value, allowed string, args ...any) *Error {
		return &Error{Key: "functions", Value: value, Allowed: fmt.Sprintf(allowed, args...)}
	}
	code, seen, size := f.Map(), map[string]bool{}, 0
	if len(code) > MaxFunctions {
		return wrong(fmt.Sprintf("%d functions", len(code)), "at most %d", MaxFunctions)
	}
	for _, name := range f.Names() {
		folded := strings.ToLower(name)
		switch {
		case CheckName(name) != nil || strings.Contains(name, "."):
			return wrong(name, "a function name of 1 to %d letters, digits, '-' and '_', without the prefix udf. or uda.", maxName)
		case seen[folded]:
			return wrong(name, "each name only once; function names ignore case")
		case strings.HasPrefix(code[name], "\x00asm"):
			return wrong(name, "JavaScript; WebAssembly functions are not supported")
		case strings.TrimSpace(code[name]) == "":
			return wrong(name, "JavaScript code such as function main(x) { return x; }, but the code is empty")
		}
		seen[folded], size = true, size+len(code[name])
	}
	if size > MaxFunctionBytes {
		return wrong(fmt.Sprintf("%d bytes of code", size), "at most %d KiB in all functions together", MaxFunctionBytes>>10)
	}
	return nil
}
