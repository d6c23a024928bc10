package sql

import (
	"strings"
	"testing"
)

func TestThePlanDependsOnTheCodeOfTheFunctionsThatItCalls(t *testing.T) {
	hash := func(text, f, unused string) string {
		t.Helper()
		queries, err := Compile(text, Options{Functions: map[string]string{"f": f, "unused": unused}})
		if err != nil {
			t.Fatal(err)
		}
		return queries[0].Hash() + queries[0].Meaning()
	}
	const text = "SELECT SUM(udf.f(v)) AS n FROM s GROUP BY TumblingWindow(second, 1)"
	first := hash(text, "a", "a")
	if hash("-- moved\n"+strings.ReplaceAll(text, "udf.f", "  UDF.F"), "a", "b") != first {
		t.Error("the layout of the script or an unused function changes the plan")
	}
	if hash(text, "b", "a") == first {
		t.Error("other code gives the same plan")
	}
}

func TestMistakesInCallsOfUserFunctions(t *testing.T) {
	const window = " FROM s GROUP BY TumblingWindow(second, 1)"
	for text, want := range map[string]string{
		"SELECT udf.scal(v),\n udf.other(v) FROM s":                      "line 1, column 8: the function udf.scal is not defined; did you mean",
		"SELECT udf.scale(v),\n udf.scale(udf.other(v)) FROM s":          "line 2, column 12: the function udf.other is not defined",
		"SELECT scale(v) FROM s":                                         "expected udf.scale, or uda.scale",
		"SELECT uda.scale(v) FROM s":                                     "the aggregate uda.scale is allowed only in SELECT and HAVING",
		"SELECT uda.scale(v, w)" + window:                                "uda.scale is called with 2 arguments",
		"SELECT uda.scale(SUM(v))" + window:                              "cannot be used inside another aggregate",
		"SELECT udf.scale(v)" + window:                                   "GROUP BY",
		"SELECT uda.scale(v) OVER (LIMIT DURATION(hour, 1)) AS x FROM s": "OVER",
	} {
		if _, err := Compile(text, Options{Functions: map[string]string{"scale": "x"}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
}

func TestABareScriptAssumesItsFunctions(t *testing.T) {
	queries, err := Compile("WITH a AS (SELECT udf.f(v) AS x, udf.f(w) AS y FROM s) SELECT uda.g(x + y) FROM a GROUP BY TumblingWindow(second, 1)", Options{Assume: true})
	if err != nil {
		t.Fatal(err)
	}
	if w := queries[0].Warnings; len(w) != 2 || !strings.Contains(w[0].Message, "udf.f exists") || !strings.Contains(w[1].Message, "uda.g exists") {
		t.Errorf("the warnings are %v", w)
	}
}
