package pipelinecmd_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestPipelineCheckNamesWhatHinders(t *testing.T) {
	dir := t.TempDir()
	put := func(name, text string) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	good := put("good.asaql", "\ufeffSELECT deviceId\r\nINTO o FROM devices -- caf\xe9\r\n")
	bad := put("bad.asaql", "SELECT a\r\nINTO o FROM s\r\nGROUP BY a")
	code, out, errOut := cmdtest.Shell{}.Run(t, "pipeline", "check", good)
	if code != cli.ExitDone || out != "1 of 1 valid\n" {
		t.Errorf("%d, %s%s", code, out, errOut)
	}
	code, out, errOut = cmdtest.Shell{}.Run(t, "pipeline", "check", good, bad)
	if code != cli.ExitFailed || !strings.HasPrefix(out, bad+":3:") || !strings.Contains(errOut, "only 1 of 2 queries are valid") {
		t.Errorf("%d, %s%s", code, out, errOut)
	}
	code, out, errOut = cmdtest.Shell{}.Run(t, "pipeline", "check", filepath.Join(dir, "none"), bad)
	if code != cli.ExitUsage || !strings.Contains(out, bad) || !strings.Contains(errOut, "none") {
		t.Errorf("%d, %s%s", code, out, errOut)
	}
	code, out, _ = cmdtest.Shell{Stdin: "SELECT"}.Run(t, "pipeline", "check", "--json", good, "-")
	var all []struct {
		File     string
		Runs     bool
		Findings []struct{ Line int }
	}
	if err := json.Unmarshal([]byte(out), &all); err != nil || code != cli.ExitFailed || len(all) != 2 || !all[0].Runs || all[1].Runs ||
		all[1].File != cli.StdinName || len(all[1].Findings) == 0 || all[1].Findings[0].Line != 1 {
		t.Errorf("%d, %s, %v", code, out, err)
	}
}
