package sql

import (
	"maps"
	"slices"
	"sync"

	"github.com/gemello/gemello/windows"
)

// specialFunctions need more than the values of their arguments: see compiler.special.
var specialFunctions = []string{"COALESCE", "ISNULL", "IIF", "NULLIF", "REGEXMATCH", "PATINDEX", "DATEADD", "DATEDIFF", "DATEPART", "DATENAME"}

// isUnknown reports whether x calls a function that the language does not have.
func isUnknown(x expr) bool {
	f, ok := x.(*call)
	return ok && !isOperator(f.name) && !givesRows(f.name) && !isUserCall(f.name) && !slices.ContainsFunc(functionNames(), func(name string) bool { return equalNames(name, f.name) })
}

// FunctionNames returns the sorted names of all functions and aggregates that a query can call.
func FunctionNames() []string { return slices.Clone(functionNames()) }

var functionNames = sync.OnceValue(func() []string {
	names := slices.Concat(specialFunctions, timeCallNames, analyticFunctions, slices.Collect(maps.Keys(valueAggregates)), []string{
		"CAST", "TRY_CAST", "GetMetadataPropertyValue", "GetArrayElements", "GetRecordProperties",
		"System.Timestamp", "System.WindowStart", "System.WindowEnd",
	})
	for k := windows.Count; k <= windows.Varp; k++ {
		names = append(names, k.String())
	}
	for _, list := range scalarFunctions() {
		for i := range list {
			if !isOperator(list[i].name) {
				names = append(names, list[i].name)
			}
		}
	}
	slices.Sort(names)
	return names
})
