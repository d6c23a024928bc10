package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql/library"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// bucketAdvice replaces the time buckets of other dialects, which include their start and not their end.
const bucketAdvice = "System.WindowStart() with a window, as in GROUP BY TumblingWindow(minute, 5) WINDOW BOUNDS START " +
	"(longer units are hour, day, week, month, quarter and year)"

// foreignFunctions are functions of other dialects that people write from habit, with what
// stands for them here.
var foreignFunctions = map[string]string{
	"ANOMALYDETECTION": "AnomalyDetection_SpikeAndDip or AnomalyDetection_ChangePoint", "FIRST_VALUE": "FIRST", "LAST_VALUE": "LAST",
	"MAX_BY": "LAST(x, time)", "MIN_BY": "FIRST(x, time)", "MEAN": "AVG", "DATE_BUCKET": "TIME_BUCKET(width, time)",
	"LEAD": "LAG, which gives the later row the values of the earlier one",

	"CHOOSE": "CASE", "CONVERT": "CAST(value AS type)", "DATE_DIFF": "DATEDIFF", "FORMAT": "TO_CHAR or CAST, and ||", "STRFTIME": "TO_CHAR",
	"CURRENT_TIMESTAMP": timeOfRow, "GETDATE": timeOfRow, "GETUTCDATE": timeOfRow, "NOW": timeOfRow, "SYSUTCDATETIME": timeOfRow,
	"HOUR": "DATEPART(hour, …)", "MINUTE": "DATEPART(minute, …)", "SECOND": "DATEPART(second, …)", "IF": "IIF",
	"JSON_QUERY": "the path of the field, such as a.b", "JSON_VALUE": "the path of the field, such as a.b",
	"RANK": "CollectTop(n) OVER (ORDER BY …)", "ROW_NUMBER": "CollectTop(n) OVER (ORDER BY …)", "REGEXP_LIKE": "REGEXMATCH",
	"STR": "CAST(value AS nvarchar(max))", "TRY_CONVERT": "TRY_CAST(value AS type)", "LOG2": "LOG(x, 2)", "STRING_SPLIT": "SPLIT",
	"MAKE_INTERVAL": "n * INTERVAL '1 minute'", "MAKE_DATE": "DATETIMEFROMPARTS", "MAKE_TIMESTAMP": "DATETIMEFROMPARTS",
	"TIME_WEIGHT": "TIME_AVG with HOLD", "COUNTER_AGG": "INCREASE with HOLD", "HISTOGRAM": "GROUP BY WIDTH_BUCKET(x, low, high, count)",
	"MODE": "GROUP BY x, and the row with the greatest COUNT(*)", "EVERY": "BOOL_AND", "COUNT_IF": "COUNT(*) FILTER (WHERE …)",
	"QUANTILE_CONT": "PERCENTILE_CONT(fraction) WITHIN GROUP (ORDER BY x)", "QUANTILE_DISC": "PERCENTILE_DISC(fraction) WITHIN GROUP (ORDER BY x)",
	"CORR": "(AVG(x * y) - AVG(x) * AVG(y)) / (STDEVP(x) * STDEVP(y))", "COVAR_POP": "AVG(x * y) - AVG(x) * AVG(y)",
	"REGEXP_REPLACE": "REPLACE, TRANSLATE or SPLIT_PART", "APPROX_PERCENTILE": "PERCENTILE_CONT(fraction) WITHIN GROUP (ORDER BY x)",
}

const timeOfRow = "System.Timestamp()"

// foreignToFinite is foreignFunctions where a finite query has a better answer. It returns "" if there is none.
func foreignToFinite(name string) string {
	if foreignFunctions[name] == timeOfRow { // a record compared with its own time would always seem recent
		return "now()"
	}
	if _, ok := windowFunctions[name]; ok {
		return name + "(…) OVER (ORDER BY …)"
	}
	return map[string]string{
		"TODAY": "date_trunc('day', now())", "AGE": "the difference of the two times, as in now() - time", "GENERATE_SERIES": "generate_series(…) after FROM",
		"UNNEST": "unnest with one array in PostgreSQL's dialect, or CROSS APPLY GetArrayElements(…)",
	}[name]
}

// unknownFunction returns the error of a call of an unknown function, with what to write instead.
func unknownFunction(x *syntax.Call) *syntax.Error {
	name := syntax.Clip(x.Name)
	if instead := foreignFunctions[strings.ToUpper(x.Name)]; instead != "" {
		return syntax.ErrorOf(errkind.UnknownFunction, x.Pos, instead, "unknown function %s", name)
	}
	if _, ok := syntax.WindowWord(strings.ToUpper(x.Name)); ok {
		return syntax.ErrorAt(x.Pos, "", "the window %s is allowed only as an item of GROUP BY", name)
	}
	if meant := spelling.DidYouMean(name, append(FunctionNames(), syntax.Tumbling.String(), syntax.Hopping.String())); meant != "" {
		return syntax.ErrorOf(errkind.UnknownFunction, x.Pos, "", "unknown function %s%s", name, meant)
	}
	analysis := slices.Concat(library.Names(), syntax.Statistics, []string{"time_bucket_gapfill", "locf", "interpolate", "unnest"})
	if slices.Contains(analysis, strings.ToLower(name)) {
		return syntax.ErrorOf(errkind.UnknownFunction, x.Pos, "",
			"unknown function %s in this place; docs/reference/sql-analysis.md says which queries have it", name)
	}
	if meant := spelling.DidYouMean(name, analysis); meant != "" {
		return syntax.ErrorOf(errkind.UnknownFunction, x.Pos, "", "unknown function %s%s", name, meant)
	}
	return syntax.ErrorOf(errkind.UnknownFunction, x.Pos, "",
		"unknown function %s; docs/reference/sql-functions.md lists all functions (Azure Machine Learning functions are not supported)", name)
}
