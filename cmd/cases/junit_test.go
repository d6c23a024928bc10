package cases

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestAReportIsJUnitXML(t *testing.T) {
	var r Report
	for _, o := range []*Outcome{
		{Case: &Case{File: "a.yaml", Name: "one"}},
		{Case: &Case{File: "a.yaml", Name: "two"}, Err: errors.New("no <query>")},
		{Case: &Case{File: "b.yaml"}},
	} {
		if err := r.Add(o, 1500*time.Microsecond); err != nil {
			t.Fatal(err)
		}
	}
	got, err := r.XML()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`<testsuites tests="3" failures="0" errors="1" time="0.004500">`,
		`<testsuite name="a.yaml" tests="2" failures="0" errors="1" time="0.003000">`,
		`<testcase name="one" classname="a.yaml" time="0.001500"></testcase>`,
		`<error message="the test case cannot run">cannot run: a.yaml: two`, `no &lt;query&gt;`,
		`<testcase name="b.yaml" classname="b.yaml"`,
	} {
		if !strings.Contains(string(got), want) {
			t.Errorf("%s\nlacks %s", got, want)
		}
	}
}
