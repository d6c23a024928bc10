package pipelinecmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

const appliedTemperature = `PUT /api/v1/pipelines/temperature {"name":"temperature","query":"SELECT 1","late":"10s","outOfOrder":"0s","early":"5m0s","onLate":"drop","onOutOfOrder":"adjust","onEarly":"side_output","key":"deviceId","arrival":"record"}`

func TestPipelineApplyForms(t *testing.T) {
	sql := configtest.File(t, "q.sql", "SELECT 1\n")
	for name, tc := range map[string]struct {
		stdin string
		args  []string
	}{
		"text":  {"", []string{"temperature", "--query", "SELECT 1", "--late", "10s", "--on_late", "drop"}},
		"file":  {"", []string{"temperature", "-f", sql, "--late", "10s", "--on_late", "drop"}},
		"stdin": {"SELECT 1\n", []string{"temperature", "--late", "10s", "--on_late", "drop"}},
		"yaml":  {"pipelines:\n- {name: temperature, query: SELECT 1, late: 10s, on_late: drop}\n", []string{"-f", "-"}},
		"list":  {"- {name: temperature, query: SELECT 1, late: 10s, on_late: drop}\n", nil},
		"one":   {"name: temperature\nquery: SELECT 1\nlate: 10s\non_late: drop\n", nil},
	} {
		t.Run(name, func(t *testing.T) {
			f := cmdtest.NewFakeAdmin(t)
			code, stdout, stderr := f.Run(t, tc.stdin, append([]string{"pipeline", "apply"}, tc.args...)...)
			if code != cli.ExitDone || stdout != "applied temperature\n" {
				t.Fatalf("code %d, stdout %q, stderr %q", code, stdout, stderr)
			}
			f.Called(t, appliedTemperature)
		})
	}
}

func TestPipelineApplySaysWhatIsProbablyNotMeant(t *testing.T) {
	code, stdout, stderr := cmdtest.NewFakeAdmin(t).Run(t, "", "pipeline", "apply", "split", "--query", "SELECT 1")
	if code != cli.ExitDone || stdout != "applied split\n" || stderr != "split: warning: 5 records have no key\n" {
		t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
}

func TestPipelineApplyNamesTheMistake(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for stdin, part := range map[string]string{
		"":                               "contains no pipelines",
		"pipelines: []\n":                "contains no pipelines",
		"- {name: a, qery: q}\n":         `did you mean "query"?`,
		"name: x\nquerry: q\n":           `did you mean "query"?`,
		"nmae: x\nquerry: q\n":           `did you mean "name"?`,
		"pipeline:\n- name: x\n":         `did you mean "pipelines"?`,
		"pipelnes: []\n":                 `did you mean "pipelines"?`,
		"- {name: a}\n":                  "pipelines[0].query",
		"- name: a\n\tquery: q\n":        "line 2 is indented with a tab",
		"- name: a\n  query:\u00a0q\n":   "line 2 contains a non-breaking space",
		"hub: gemello\n":                 `unknown key "hub"`,
		"- {name: a, query: q, late: x}": `"x"`,
	} {
		code, stdout, stderr := f.Run(t, stdin, "pipeline", "apply")
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "standard input", part)
	}
	if len(f.Calls) != 0 {
		t.Errorf("calls %q", f.Calls)
	}
}

func TestPipelineList(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	code, stdout, stderr := f.Run(t, "", "pipeline", "list")
	want := "PIPELINE     STATE      FROM     INTO  LAG  WATERMARK                 CAUSE\n" +
		"temperature  suspended  devices  a,b   5    2026-01-02T03:04:05.000Z  topic gone\n" +
		"split        running    plain    c     0    -                         5 records have no key\n"
	if code != cli.ExitDone || stdout != want {
		t.Errorf("code %d, stderr %q, stdout\n%s\nwant\n%s", code, stderr, stdout, want)
	}
	if _, stdout, _ := f.Run(t, "", "pipeline", "list", "--json"); !strings.HasPrefix(stdout, "[\n") {
		t.Errorf("stdout %q", stdout)
	}
}

func TestPipelineExplainWhyDelete(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for _, tc := range []struct {
		args       []string
		call, want string
	}{
		{[]string{"explain", "p"}, "GET /api/v1/pipelines/p/explain", "explain of p\nin two lines\n"},
		{[]string{"why", "p", "--key", "d 1", "--end", "2026-01-02T04:04:05+01:00"}, "GET /api/v1/pipelines/p/why?end=2026-01-02T03%3A04%3A05Z&key=d+1", "why of p\nin two lines\n"},
		{[]string{"why", "p", "--key", "k", "--end", "2026-01-02T03:04:05Z", "--json"}, "GET /api/v1/pipelines/p/why?end=2026-01-02T03%3A04%3A05Z&key=k", "{\n  \"text\": \"why of p\\nin two lines\\n\",\n  \"detail\": {\n    \"n\": 1\n  }\n}\n"},
		{[]string{"delete", "p"}, "DELETE /api/v1/pipelines/p", "deleted p\n"},
	} {
		code, stdout, stderr := f.Run(t, "", append([]string{"pipeline"}, tc.args...)...)
		if code != cli.ExitDone || stdout != tc.want {
			t.Errorf("%v: code %d, stdout %q, stderr %q", tc.args, code, stdout, stderr)
		}
		f.Called(t, tc.call)
	}
}

func TestPipelineApplyRefusesAQueryOfAnotherEncoding(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for name, args := range map[string][]string{
		"file":  {"-f", configtest.File(t, "q.sql", "-- B\xfcro\nSELECT 1 FROM devices WHERE room = 'B\xfcro'")},
		"typed": {"--query", "SELECT 1 FROM devices WHERE room = 'B\xfcro'"},
	} {
		code, stdout, stderr := f.Run(t, "", append([]string{"pipeline", "apply", "hot"}, args...)...)
		cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, "not UTF-8")
		if name == "file" && !strings.Contains(stderr, "line 2") {
			t.Errorf("no line in %q", stderr)
		}
	}
	if len(f.Calls) != 0 {
		t.Errorf("calls %q", f.Calls)
	}
}
