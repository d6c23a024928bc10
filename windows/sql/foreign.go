package sql

import (
	"strings"

	"github.com/gemello/gemello/internal/spelling"
)

// bucketAdvice replaces the time buckets of other dialects, which include their start and not their end.
const bucketAdvice = "System.WindowStart() with a window, as in GROUP BY TumblingWindow(minute, 5) WINDOW BOUNDS START " +
	"(longer units are hour, day, week, month, quarter and year)"

// foreignFunctions are functions of other dialects that people write from habit, with what
// stands for them here.
var foreignFunctions = map[string]string{
	"ANOMALYDETECTION": "AnomalyDetection_SpikeAndDip or AnomalyDetection_ChangePoint", "FIRST_VALUE": "FIRST", "LAST_VALUE": "LAST",
	"ARG_MAX": "LASTVALUE(x), or TopOne(x) OVER (ORDER BY … DESC)", "MAX_BY": "LASTVALUE(x), or TopOne(x) OVER (ORDER BY … DESC)",
	"MEAN": "AVG", "TIME_BUCKET": bucketAdvice, "DATE_BIN": bucketAdvice, "DATE_BUCKET": bucketAdvice,
	"LEAD": "LAG, which gives the later row the values of the earlier one",

	"CEIL": "CEILING", "CHOOSE": "CASE", "CONVERT": "CAST(value AS type)", "CURRENT_TIMESTAMP": "System.Timestamp()",
	"DATE_DIFF": "DATEDIFF", "DATE_TRUNC": bucketAdvice, "FORMAT": "DATENAME, DATEPART or CAST, and CONCAT", "GETDATE": "System.Timestamp()",
	"GETUTCDATE": "System.Timestamp()", "GREATEST": "CASE", "HOUR": "DATEPART(hour, …)", "IF": "IIF", "IFNULL": "COALESCE",
	"JSON_QUERY": "the path of the field, such as a.b", "JSON_VALUE": "the path of the field, such as a.b", "LEAST": "CASE", "LENGTH": "LEN",
	"MEDIAN": "PERCENTILE_CONT(0.5) OVER (ORDER BY …)", "MINUTE": "DATEPART(minute, …)", "MOD": "%", "NOW": "System.Timestamp()", "NVL": "COALESCE", "POW": "POWER",
	"RANK": "CollectTop(n) OVER (ORDER BY …)", "REGEXP_LIKE": "REGEXMATCH", "ROW_NUMBER": "CollectTop(n) OVER (ORDER BY …)", "SECOND": "DATEPART(second, …)",
	"STDDEV": "STDEV", "STR": "CAST(value AS nvarchar(max))", "SUBSTR": "SUBSTRING", "SYSUTCDATETIME": "System.Timestamp()",
	"TO_TIMESTAMP": "CAST(value AS datetime)", "TRUNC": "FLOOR or ROUND", "TRY_CONVERT": "TRY_CAST(value AS type)", "VARIANCE": "VAR",
	"LN": "LOG", "LOG2": "LOG(x, 2)", "STRING_SPLIT": "SPLIT", "SPLIT_PART": "GetArrayElement(SPLIT(…), index), which counts from 0",
}

// unknownFunction returns the error of a call of an unknown function, with what to write instead.
func unknownFunction(x *call) *Error {
	name := clip(x.name)
	if instead := foreignFunctions[strings.ToUpper(x.name)]; instead != "" {
		return errorAt(x.Pos, instead, "unknown function %s", name)
	}
	if _, ok := windowWord(strings.ToUpper(x.name)); ok {
		return errorAt(x.Pos, "", "the window %s is allowed only as an item of GROUP BY", name)
	}
	if meant := spelling.DidYouMean(name, append(FunctionNames(), tumbling.String(), hopping.String())); meant != "" {
		return errorAt(x.Pos, "", "unknown function %s%s", name, meant)
	}
	return errorAt(x.Pos, "", "unknown function %s; docs/reference/sql-functions.md lists all functions (Azure Machine Learning functions are not supported)", name)
}
