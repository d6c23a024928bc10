package pipelinecmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

// caseDir makes a directory with a case that expects rows.
func caseDir(t *testing.T, expect string) string {
	t.Helper()
	dir := t.TempDir()
	text := "query: SELECT v INTO o FROM s WHERE v > 1\ninputs: [{v: 1}, {v: 2}]\nexpect: {o: " + expect + "}\n"
	if err := os.WriteFile(filepath.Join(dir, "case.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestPipelineTestTellsByItsExitCode(t *testing.T) {
	good, other, broken := caseDir(t, "[{v: 2}]"), caseDir(t, "[{v: 3}]"), caseDir(t, "none.jsonl")
	for _, c := range []struct {
		args        []string
		code        int
		out, errOut string
	}{
		{[]string{good}, cli.ExitDone, "1 of 1 passed\n", ""},
		{[]string{good, other}, cli.ExitFailed, "differs: ", "1 of 2 passed, 1 differs"},
		{[]string{good, other, broken}, cli.ExitUsage, "cannot run: ", "1 of 3 passed, 1 differs, 1 cannot run"},
		{[]string{filepath.Join(good, "none.yaml")}, cli.ExitUsage, "", "none.yaml"},
		{[]string{t.TempDir()}, cli.ExitUsage, "", "has no test cases"},
		{nil, cli.ExitUsage, "", "requires at least 1 arg"},
	} {
		code, out, errOut := cmdtest.Shell{}.Run(t, append([]string{"pipeline", "test"}, c.args...)...)
		if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(errOut, c.errOut) {
			t.Errorf("%v: %d\n%s%s\nwant %d, %q, %q", c.args, code, out, errOut, c.code, c.out, c.errOut)
		}
	}
	report := filepath.Join(t.TempDir(), "junit.xml")
	if code, _, errOut := (cmdtest.Shell{}).Run(t, "pipeline", "test", other, "--junit", report); code != cli.ExitFailed {
		t.Errorf("%d, %s", code, errOut)
	}
	if text, err := os.ReadFile(report); err != nil || !strings.Contains(string(text), `tests="1" failures="1"`) {
		t.Errorf("%s, %v", text, err)
	}
}

func TestPipelineTestTakesTheFormatAsFlags(t *testing.T) {
	file := configtest.File(t, "case.yaml", "query: SELECT v INTO o FROM s\ninputs: [\"x;y\\nok;2\"]\nexpect: [{v: 2}]\n")
	for flags, want := range map[string]int{
		"--format csv --delimiter ; --columns s,v --header": cli.ExitDone,
		"--format csv --delimiter ; --columns s,v":          cli.ExitFailed,
		"--format cbor": cli.ExitUsage,
		"--format xml":  cli.ExitUsage,
	} {
		if code, out, errOut := (cmdtest.Shell{}).Run(t, append([]string{"pipeline", "test", file}, strings.Fields(flags)...)...); code != want {
			t.Errorf("%s: exit code %d, want %d\n%s%s", flags, code, want, out, errOut)
		}
	}
}
