package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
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
	code, out, errOut := shell{}.run(t, "pipeline", "check", good)
	if code != exitDone || out != "1 of 1 valid\n" {
		t.Errorf("%d, %s%s", code, out, errOut)
	}
	code, out, errOut = shell{}.run(t, "pipeline", "check", good, bad)
	if code != exitFailed || !strings.HasPrefix(out, bad+":3:") || !strings.Contains(errOut, "only 1 of 2 queries are valid") {
		t.Errorf("%d, %s%s", code, out, errOut)
	}
	code, out, errOut = shell{}.run(t, "pipeline", "check", filepath.Join(dir, "none"), bad)
	if code != exitUsage || !strings.Contains(out, bad) || !strings.Contains(errOut, "none") {
		t.Errorf("%d, %s%s", code, out, errOut)
	}
	code, out, _ = shell{stdin: "SELECT"}.run(t, "pipeline", "check", "--json", good, "-")
	var all []struct {
		File     string
		Runs     bool
		Findings []struct{ Line int }
	}
	if err := json.Unmarshal([]byte(out), &all); err != nil || code != exitFailed || len(all) != 2 || !all[0].Runs || all[1].Runs ||
		all[1].File != stdinName || len(all[1].Findings) == 0 || all[1].Findings[0].Line != 1 {
		t.Errorf("%d, %s, %v", code, out, err)
	}
}
