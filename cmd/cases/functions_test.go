package cases

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestFunctionsComeFromFiles(t *testing.T) {
	const project = `{"Script": "../job.asaql", "TestCases": [{"Name": "t",
		"Inputs": [{"InputAlias": "in1", "Type": "Data Stream", "Format": "Json", "FilePath": "in.json"}],
		"ExpectedOutputs": [{"OutputAlias": "out", "FilePath": "out.json"}]}]}`
	caseWith := func(file string) string {
		return "query: SELECT udf.twice(v) AS v FROM in1\nfunctions: {twice: " + file + "}\ninputs: Test/in.json\nexpect: Test/out.json\n"
	}
	dir := put(t, map[string]string{
		"job.asaql":               "SELECT UDF.Twice(v) AS v INTO out FROM in1",
		"Test/testConfig.json":    project,
		"Test/in.json":            `[{"v": 21}]`,
		"Test/out.json":           `[{"v": 42}]`,
		"Functions/Func1.js":      "\xef\xbb\xbf// it's a comment\r\nfunction main(x) {\r\n  return 2 * x;\r\n}\r\n",
		"Functions/Func1.js.json": `{"Name": "twice", "Type": "JavaScript", "OutputType": "Any"}`,
		"Functions/unused.js":     "not JavaScript \xff",
		"Functions/score.json":    `{"Name": "score", "Type": "MachineLearningService"}`,
		"ml.asaql":                "SELECT udf.score(v) AS v INTO out FROM in1",
		"Test/ml.json":            strings.Replace(project, "job", "ml", 1),
		"latin.js":                "function main(x) { return 2 * x; } // Gr\xf6\xdfe",
		"broken.js":               "function main(x) {\n  return 2 *;\n}",
		"deep.js":                 "function main(x) { return main(x) + 1; }",
		"latin.yaml":              caseWith("latin.js"),
		"broken.yaml":             caseWith("broken.js"),
		"deep.yaml":               caseWith("deep.js"),
		"missing.yaml":            caseWith("missing.js"),
		"wasm.yaml":               caseWith("twice.wasm"),
	})
	for file, want := range map[string]string{
		"Test/testConfig.json": "",
		"latin.yaml":           "",
		"Test/ml.json":         "udf.score is an Azure Machine Learning function, which is not supported",
		"broken.yaml":          "cannot load the function udf.twice: SyntaxError: unexpected token in expression: ';', at twice.js:2:13",
		"deep.yaml":            "the function udf.twice exceeded the recursion limit of 2000 nested calls at offset 0 of partition 0",
		"missing.yaml":         "missing.yaml:2: functions.twice: cannot read the function",
		"wasm.yaml":            "WebAssembly functions are not supported",
	} {
		got := ""
		if list, err := Load(filepath.Join(dir, filepath.FromSlash(file))); err != nil {
			got = err.Error()
		} else if o := list[0].Run(Options{}); !o.Passed() {
			got = fmt.Sprint("failed: ", o.Err, o.Differences)
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
}

func TestAnExceptionAfterAShuffleIsReadable(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": `
query: |
  WITH w AS (SELECT site, COUNT(*) AS n, MAX(temperature) AS highest, MIN(temperature) AS lowest FROM s GROUP BY site, TumblingWindow(day, 1))
  SELECT udf.check(w) AS ok FROM w
functions: {check: "function main(row) { throw new Error('too hot'); }"}
partitions: 2
inputs: [{deviceId: a, site: x, temperature: 90}]
expect: [{ok: 1}]
`})
	text := runFile(t, filepath.Join(dir, "case.yaml"), Options{})[0]
	if !strings.Contains(text, "a row of an earlier stage: ") || !strings.Contains(text, "…: Error: too hot") {
		t.Error(text)
	}
}

func TestAUserAggregateGetsAllValuesOrNone(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	records := strings.Repeat(`{"deviceId":"a","a":[`+strings.Repeat("1,", 9_999)+"1]}\n", 2)
	dir := put(t, map[string]string{
		"some.jsonl": records + `{"deviceId":"b","a":[1]}`,
		"many.jsonl": strings.Repeat(records, 5) + `{"deviceId":"b","a":[1]}`,
		"case.yaml": `
query: SELECT uda.sum(x.ArrayValue) AS n, COUNT(*) AS total FROM s CROSS APPLY GetArrayElements(a) x GROUP BY TumblingWindow(day, 1)
functions: {sum: "class main { n = 0; accumulate(v) { this.n += v; } computeResult() { return this.n; } }"}
partitions: 2
cases:
  - {inputs: some.jsonl, refused: 0, expect: [{n: 20001, total: 20001}]}
  - {inputs: many.jsonl, refused: 1, expect: [{n: null, total: 100001}]}
`})
	for _, text := range runFile(t, filepath.Join(dir, "case.yaml"), Options{}) {
		if text != "" && !strings.HasPrefix(text, "passed with") {
			t.Error(text)
		}
	}
}
