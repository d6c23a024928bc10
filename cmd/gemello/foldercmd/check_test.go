package foldercmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func checkFolder(t *testing.T, code int, dir string) string {
	t.Helper()
	got, stdout, stderr := cmdtest.Shell{}.Run(t, "check", dir)
	if got != code {
		t.Errorf("exit code %d, want %d: %s", got, code, stderr)
	}
	return stdout + stderr
}

func TestCheckTakesFilesAsEditorsSaveThem(t *testing.T) {
	t.Parallel()
	files := map[string]string{"alarms/.#hot.yaml": "{", "alarms/._hot.yaml": "\x00", "alarms/README.md": "Rules", ".github/ci.yml": "on: push"}
	for name, text := range everyKind() {
		if !strings.HasSuffix(name, ".png") {
			text = "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")
		}
		files[strings.Replace(name, ".yaml", ".yml", 1)] = text
		files[name+"~"], files[name+".bak"] = "{", "{"
	}
	if out := checkFolder(t, 0, write(t, files)); out != "15 resources checked, 0 test cases passed\n" {
		t.Error(out)
	}
}

func TestCheckTellsTheLeftoversOfAMergeFromResources(t *testing.T) {
	t.Parallel()
	out := checkFolder(t, 0, write(t, map[string]string{
		"alarms/hot.yaml":           "when: heat > 1",
		"alarms/hot_BASE_12.yaml":   "{",
		"alarms/hot_LOCAL_12.yaml":  "when: heat > 2",
		"alarms/gone_BASE_12.yaml":  "name: gone\nwhen: heat > 2",
		"alarms/hot_REMOTE_2.yaml":  "name: hot_REMOTE_2\nwhen: heat > 3",
		"alarms/pump_REMOTE_2.yaml": "when: heat > 4",
	}))
	wantParts(t, out, "3 resources checked", "hot_BASE_12.yaml is ignored", "hot_LOCAL_12.yaml is ignored", "gone_BASE_12.yaml is ignored")
}

func TestCheckNamesFileAndLine(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ file, old, next, want string }{
		{"types/probe.yaml", "heat", "warmth", "means.sql:1: the pipeline means reads the field heat"},
		{"types/probe.yaml", "heat", "warmth", "hot.yaml:1: the alarm rule hot reads the field heat"},
		{"types/probe.yaml", "heat", "warmth", `hall.yaml:4: the panel "Plan" of the dashboard hall reads the field heat`},
		{"pipelines/means.sql", "AS mean", "AS average", "a-peaks.yaml:1: the pipeline a-peaks reads the field mean of the topic means"},
		{"pipelines/means.sql", "GROUP BY", "GROUP", "means.sql:3"},
		{"alarms/hot.yaml", "pager", "pagre", "hot.yaml:2: the alarm rule hot uses the sink pagre"},
		{"alarms/hot.yaml", "notify", "notfy", "hot.yaml:2"},
		{"alarms/hot.yaml", "heat > 1.41", "${CONDITION}", "hot.yaml:1"},
		{"alarms/hot copy.yaml", "", "name: hot\nwhen: heat > 1", "also defines the alarm rule hot"},
		{"pipelines/twice.js", "", "<<<<<<< ours\n=======\n>>>>>>> theirs\n", "twice.js:1: the file has the markers of a merge conflict"},
		{"hub.yaml", "name", "nmae", "hub.yaml:1"},
		{"pipelines/means.yaml", "means.sql", "../../means.sql", "outside the folder"},
		{"pipelines/sites.yaml", "sites.csv", "/sites.csv", "outside the folder"},
	} {
		files := everyKind()
		files[c.file] = strings.Replace(files[c.file], c.old, c.next, 1)
		wantParts(t, checkFolder(t, 1, write(t, files)), c.want)
	}
}

func TestCheckAcceptsWhatIsListedAsExternal(t *testing.T) {
	t.Parallel()
	files := everyKind()
	files["alarms/low.yaml"] = "when: battery < 1\nnotify: [phone]"
	wantParts(t, checkFolder(t, 1, write(t, files)), "list field/battery", "list sink/phone")
	files["hub.yaml"] += "external: [field/battery, sink/phone]"
	checkFolder(t, 0, write(t, files))
}

func TestCheckFollowsNoLinkOutOfTheFolder(t *testing.T) {
	t.Parallel()
	outside := write(t, map[string]string{"q.sql": "SELECT * INTO copy FROM devices"})
	dir := write(t, map[string]string{"pipelines/p.yaml": "query_file: q.sql"})
	if err := os.Symlink(filepath.Join(outside, "q.sql"), filepath.Join(dir, "pipelines/q.sql")); err != nil {
		t.Fatal(err)
	}
	wantParts(t, checkFolder(t, 1, dir), "outside the folder")
}

func TestCheckFollowsAFieldToItsType(t *testing.T) {
	t.Parallel()
	dir := write(t, map[string]string{
		"types/a.yaml":              "devices: tags.a = 1\nfields: {warmth: number}",
		"types/b.yaml":              "devices: tags.b = 1\nfields: {heat: number}",
		"pipelines/copy.yaml":       "query: SELECT *, 1 AS one INTO copy FROM devices",
		"..data/alarms/of-a.yaml":   "devices: tags.a = 1\nwhen: heat > 1",
		"..data/alarms/copied.yaml": "topic: copy\nkey: deviceId\nwhen: heat + one > frost",
	})
	if err := os.Symlink("..data/alarms", filepath.Join(dir, "alarms")); err != nil {
		t.Fatal(err)
	}
	out := checkFolder(t, 1, dir)
	wantParts(t, out, "of-a reads the field heat", "copied reads the field frost of devices")
	if n := strings.Count(out, " reads "); n != 2 {
		t.Errorf("%d reads are reported, want 2: %s", n, out)
	}
}

func TestCasesTakeTheTestVariables(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"hub.yaml":        "name: plant\n",
		"alarms/hot.yaml": "when: heat > 1\nseverity: ${LEVEL}",
		"hot.case.yaml":   "device: d1\ninputs: [{heat: 2}]\nexpect: {alarm-events: [{state: raised, severity: major}]}",
	}
	wantParts(t, checkFolder(t, 1, write(t, files)), "test_variables")
	files["hub.yaml"] += "test_variables: [LEVEL=major]"
	wantParts(t, checkFolder(t, 0, write(t, files)), "1 test case passed")
}
