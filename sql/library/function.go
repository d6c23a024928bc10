package library

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Function is a scalar function.
type Function struct {
	// Args are the types of the arguments, of which the last Optional may be missing. With Variadic, the last
	// type may be repeated. A text, an integer or an array arrives as a value of that kind.
	Args     []syntax.Type
	Optional int
	Variadic bool
	Result   syntax.Type
	// TakesNull says that the function is also called if an argument is NULL. Otherwise its result is then NULL.
	TakesNull bool
	// Pairwise says that the work is the product of the sizes of the first two arguments.
	Pairwise bool

	Eval func(a []windows.Value) (windows.Value, error)
	// Match takes the place of Eval if the second argument is a regular expression. The last of Args is then
	// the flags.
	Match func(re *regexp.Regexp, a []windows.Value) (windows.Value, error)
}

// Arg returns the type of the i-th argument.
func (f *Function) Arg(i int) syntax.Type { return f.Args[min(i, len(f.Args)-1)] }

// Find returns the function of a name in lower case, or nil. A query cannot call those with a space in their
// names, which are the parts that the binder builds other constructs from.
func Find(name string) *Function {
	return cmp.Or(textFunctions[name], regexFunctions[name], arrayFunctions[name], jsonFunctions[name], statisticsFunctions[name])
}

// Names returns the names of the functions that a query can call.
func Names() (names []string) {
	for _, table := range []map[string]*Function{textFunctions, regexFunctions, arrayFunctions, jsonFunctions} {
		names = append(names, slices.Sorted(maps.Keys(table))...)
	}
	return slices.DeleteFunc(names, syntax.IsOperator)
}

// Short names for the tables of functions.
type (
	value = windows.Value
	types = []syntax.Type
)

const (
	anyType     = syntax.TypeUnknown
	booleanType = syntax.TypeBoolean
	integerType = syntax.TypeInteger
	doubleType  = syntax.TypeDouble
	textType    = syntax.TypeText
	jsonType    = syntax.TypeJSON
)

// maxText stops the functions whose results can be many times as long as their arguments.
const maxText = 1 << 20

var errTooLong = errkind.Errorf(errkind.LimitExceeded, "the resulting string would be longer than the limit of 1 MiB")

// arrayOf returns the array that has a value for each item of a list.
func arrayOf[T any](list []T, f func(T) value) value {
	elements := make([]value, len(list))
	for i := range list {
		elements[i] = f(list[i])
	}
	return windows.ArrayOf(elements)
}

// optional returns the i-th argument, or NULL if the call has fewer.
func optional(a []value, i int) *value {
	if i < len(a) {
		return &a[i]
	}
	return &value{}
}

// textOf writes a value as PostgreSQL writes it for a client.
func textOf(v *value) string {
	if v.Kind() == windows.Bit {
		return strconv.FormatBool(v.Bit())[:1]
	}
	return string(jsontext.AppendText(nil, v))
}
