package datacmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestDashboardFilesAreCheckedWithoutAHub(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	if code, stdout, stderr := f.Run(t, "", "dashboard", "apply", "--check", cmdtest.ExampleDashboard, "../../../examples/demo/dashboards/fleet.yaml"); code != 0 || stdout != "valid climate\nvalid fleet\n" {
		t.Errorf("code %d: %s%s", code, stdout, stderr)
	}
	for line, want := range map[string]string{
		"apply " + cmdtest.ExampleDashboard + " -":                           `standard input:2: panel 1: unknown key "knd"`,
		"apply " + cmdtest.ExampleDashboard + " " + cmdtest.ExampleDashboard: "both have the dashboard climate",
		"apply missing.yaml":    "missing.yaml",
		"apply -f missing.yaml": "missing.yaml",
		"apply":                 "give a YAML file",
		"export a/b":            "cannot be the name",
	} {
		if code, stdout, stderr := f.Run(t, "panels:\n- knd: bar\n", strings.Fields("dashboard "+line)...); code != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s%s; want %s", line, code, stdout, stderr, want)
		}
	}
}

func TestApplyingAnExportedDashboardChangesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	want := func(output string, args ...string) {
		t.Helper()
		if got := n.Must(t, append([]string{"dashboard"}, args...)...); !strings.Contains(got, output) {
			t.Errorf("%v prints %q, want %q", args, got, output)
		}
	}
	want("created climate", "apply", cmdtest.ExampleDashboard)
	exported, file := n.Must(t, "dashboard", "export", "climate"), filepath.Join(t.TempDir(), "other.yaml")
	for _, step := range [][2]string{{exported, "unchanged climate"}, {strings.Replace(exported, "title: Climate", "title: Weather", 1), "updated climate"}} {
		if err := os.WriteFile(file, []byte(step[0]), 0o600); err != nil {
			t.Fatal(err)
		}
		want(step[1], "apply", file)
	}
	want("climate  Weather  4", "list")
	if code, _, stderr := n.Run(t, "", "dashboard", "upload", "climate", "plan", "../../../examples/demo/dashboards/fleet/italy.png"); code != 0 || !strings.Contains(stderr, "no map of climate shows") {
		t.Errorf("an upload that no map shows: code %d, %s", code, stderr)
	}
	uploaded, err := os.ReadFile("../../../examples/demo/dashboards/fleet/italy.png")
	if err != nil {
		t.Fatal(err)
	}
	if picture := n.Must(t, "dashboard", "download", "climate", "plan"); picture != string(uploaded) {
		t.Errorf("the download has %d bytes, and the upload had %d", len(picture), len(uploaded))
	}
	want("deleted climate", "delete", "climate")
	want("[]", "list", "--json")
}

func TestApplyAndUploadWarnOfAGroupThatNoUserHas(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	n.Must(t, "user", "create", "mia", "--role", "viewer", "--devices", "tags.site = 'milan'")
	const file = "name: site\npanels: [{kind: map, picture: plan, devices: 'SELECT deviceId, tags.plan FROM devices'}]\n"
	for audience, warns := range map[string]bool{"": false, "audience: tags.site = 'rome'": true} {
		for _, args := range [][]string{{"dashboard", "apply", "-"}, {"dashboard", "upload", "site", "plan", "../../../examples/demo/dashboards/fleet/italy.png"}} {
			if code, _, stderr := n.Run(t, file+audience, args...); code != 0 || strings.Contains(stderr, "which no user has") != warns {
				t.Errorf("%v with %q: code %d, %s", args, audience, code, stderr)
			}
		}
	}
}
