package syntax

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// The names of the calls that stand for operators, and for a cast to a numeric with decimals.
const (
	ConcatOperator   = "||"
	DistinctOperator = "IS DISTINCT FROM"
	RoundDecimal     = "ROUND TO DECIMALS"
)

// AtTimeZone is the name of the call that represents the operator AT TIME ZONE.
//
// With the arguments (x, zone), the call converts x from UTC to the local time of the zone. With
// (x, from, to), written as two operators in a row, x is a local time of the first zone, as it is
// in SQL Server and PostgreSQL, unless x is a text with its own offset.
//
// The result is an ordinary datetime with the local date and clock reading. A type that keeps an
// offset, like SQL Server's datetimeoffset, would have to survive in group keys, aggregates and
// stored windows, and the dialect has no such type.
const AtTimeZone = "AT TIME ZONE"

// IntervalFunction is the name of the call that INTERVAL '1 hour' and x::interval become.
const IntervalFunction = "INTERVAL"

// IsOperator reports whether the name of a call is none that a text can have.
func IsOperator(name string) bool { return strings.ContainsAny(name, " :|(") }

// TimeCallNames are PostgreSQL's functions of times. All their arguments but the time must be constants.
var TimeCallNames = []string{"DATE_TRUNC", "DATE_BIN", "TIME_BUCKET", "DATE_PART", "TO_CHAR", "TO_TIMESTAMP", IntervalFunction}

func IsBucketCall(x Expr) bool {
	f, ok := x.(*Call)
	return ok && len(f.Args) > 1 && (EqualNames(f.Name, "DATE_TRUNC") || EqualNames(f.Name, "DATE_BIN") || EqualNames(f.Name, "TIME_BUCKET"))
}

// AggregateOf returns the aggregate of a function name.
func AggregateOf(name string) (windows.AggregateKind, bool) {
	for k := windows.Count; k <= windows.Varp; k++ {
		if strings.EqualFold(k.String(), name) {
			return k, true
		}
	}
	return 0, false
}

// ValueAggregates are the names of these functions, with the fewest and the most arguments.
var ValueAggregates = map[string][2]int{
	"PERCENTILE_CONT": {1, 1}, "PERCENTILE_DISC": {1, 1}, "APPROX_COUNT_DISTINCT": {1, 1}, "APPROX_PERCENTILE": {2, 2},
	"COLLECT": {0, 1}, "COLLECTTOP": {1, 2}, "TOPONE": {0, 1},
	"FIRST": {1, 1}, "LASTVALUE": {1, 1}, "STRING_AGG": {2, 2},
	"TIME_AVG": {1, 1}, "TIME_WHEN": {1, 1}, "INCREASE": {1, 4}, "INTEGRAL": {2, 2},
}

// IsAggregate reports whether a function has all records of a group for its argument.
func IsAggregate(x *Call) bool {
	if _, ok := AggregateOf(x.Name); ok || IsUserAggregate(x.Name) {
		return true
	}
	_, ok := ValueAggregates[strings.ToUpper(x.Name)]
	return ok && !x.Over.Analytic()
}

// ImpliesRecord reports whether a call is about the whole record, which it need not name.
func ImpliesRecord(x *Call) bool {
	switch strings.ToUpper(x.Name) {
	case "COLLECT", "TOPONE":
		return len(x.Args) == 0 && !x.Star
	case "COLLECTTOP":
		return len(x.Args) == 1
	}
	return false
}

// AnalyticFunctions are the functions that are analytic with or without OVER.
var AnalyticFunctions = []string{"LAG", "LAST", "ISFIRST", "AnomalyDetection_SpikeAndDip", "AnomalyDetection_ChangePoint"}

// IsAnalytic reports whether a call looks at earlier rows. Such a call may still be invalid.
func IsAnalytic(x *Call) bool {
	if slices.ContainsFunc(AnalyticFunctions, func(name string) bool { return EqualNames(name, x.Name) }) {
		return true
	}
	_, isAggregate := AggregateOf(x.Name)
	_, isList := ValueAggregates[strings.ToUpper(x.Name)]
	return isAggregate && x.Over != nil || isList && x.Over.Analytic()
}

// IsUserCall reports whether a name begins with udf. or uda.
func IsUserCall(name string) bool {
	return len(name) > 4 && (strings.EqualFold(name[:4], "udf.") || IsUserAggregate(name))
}

func IsUserAggregate(name string) bool { return len(name) > 4 && strings.EqualFold(name[:4], "uda.") }
