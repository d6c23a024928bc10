package sql

import (
	"maps"
	"slices"
	"sync"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// specialFunctions need more than the values of their arguments: see compiler.special.
var specialFunctions = []string{"COALESCE", "ISNULL", "IIF", "NULLIF", "REGEXMATCH", "PATINDEX", "DATEADD", "DATEDIFF", "DATEPART", "DATENAME"}

// isUnknown reports whether x calls a function that the language does not have.
func isUnknown(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && !syntax.IsOperator(f.Name) && !givesRows(f.Name) && !syntax.IsUserCall(f.Name) && !slices.ContainsFunc(functionNames(), func(name string) bool { return syntax.EqualNames(name, f.Name) })
}

// FunctionNames returns the sorted names of all functions and aggregates that a query can call.
func FunctionNames() []string { return slices.Clone(functionNames()) }

var functionNames = sync.OnceValue(func() []string {
	names := slices.Concat(specialFunctions, syntax.TimeCallNames, syntax.AnalyticFunctions, slices.Collect(maps.Keys(syntax.ValueAggregates)), []string{
		"CAST", "TRY_CAST", "GetMetadataPropertyValue", "GetArrayElements", "GetRecordProperties",
		"System.Timestamp", "System.WindowStart", "System.WindowEnd",
	})
	for k := windows.Count; k <= windows.Varp; k++ {
		names = append(names, k.String())
	}
	for _, list := range scalarFunctions() {
		for i := range list {
			if !syntax.IsOperator(list[i].name) {
				names = append(names, list[i].name)
			}
		}
	}
	slices.Sort(names)
	return names
})
