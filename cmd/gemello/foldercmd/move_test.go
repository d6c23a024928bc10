package foldercmd_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestNoExportedFileIsSkipped(t *testing.T) {
	slow(t)
	first, second := startHub(t), startHub(t)
	files := map[string]string{}
	for i, name := range []string{"pump", "pump_REMOTE_2", "pump_BASE_1", "Case", "node_modules"} {
		for dir, text := range map[string]string{
			"alarms": "when: heat > 1", "topics": "retention: 1d", "types": "devices: '*'\nfields: {heat: number}",
			"pipelines": fmt.Sprintf("query: SELECT heat INTO rows%d FROM devices", i), "sinks": fmt.Sprintf("topic: pump\nfiles: f%d", i),
			"routes": "endpoints: ['topic:routed']", "mqtt/sensors": fmt.Sprintf("via: gateway\ntemplate: 's%d/{deviceId}'\ncreate: 1", i),
		} {
			files[fmt.Sprintf("%s/%d.yaml", dir, i)] = "name: " + name + "\n" + text
		}
	}
	for i, key := range []string{"site", "site_LOCAL_3", "a.CASE", "a.bak"} {
		files[fmt.Sprintf("routes/enrichments/%d.yaml", i)] = "key: " + key + "\nvalue: v\nendpoints: ['topic:routed']"
	}
	first.want(0, "apply", write(t, files))

	exported := first.export()
	dir := write(t, exported)
	if out := checkFolder(t, 0, dir); strings.Contains(out, "warning") {
		t.Error(out)
	}
	second.want(0, "apply", dir)
	wantEqual(t, second.export(), exported)
}

func TestAChangeOfOneWordHasOneLine(t *testing.T) {
	slow(t)
	h := startHub(t)
	base := func() map[string]string {
		files := everyKind()
		files["types/other.yaml"] = "devices: tags.model = 'other'\nfields:\n  flow: {type: number, unit: l, max: 9}\n"
		return files
	}
	h.want(0, "apply", write(t, base()))

	for _, c := range []struct{ file, old, next, want string }{
		{file: "dashboards/hall.yaml", old: "Plan", next: "Floor", want: `panels."Floor".title: Plan -> Floor`},
		{file: "dashboards/hall.yaml", old: "41", next: "42", want: "title: Hall 41 -> Hall 42"},
		{file: "pipelines/means.sql", old: "AVG", next: "MAX", want: "line 1: SELECT deviceId, AVG(udf.twice(heat)) AS mean -> SELECT deviceId, MAX("},
		{file: "pipelines/twice.js", old: "* 2", next: "* 3", want: "* 3"},
		{file: "types/other.yaml", old: "flow", next: "rate", want: "fields: flow -> rate"},
		{file: "types/probe.yaml", old: "41", next: "42", want: "41 -> 42"},
		{file: "topics/orders.yaml", old: "41", next: "42", want: "41d -> 42d"},
		{file: "sinks/pager.yaml", old: "41", next: "42", want: "template"},
		{file: "sinks/archive.yaml", old: "41", next: "42", want: "peaks41 -> peaks42"},
		{file: "alarms/hot.yaml", old: "41", next: "42", want: "42"},
		{file: "routes/all.yaml", old: "41", next: "42", want: "42"},
		{file: "routes/enrichments/site.yaml", old: "41", next: "42", want: "hall41 -> hall42"},
		{file: "mqtt/sensors/zigbee.yaml", old: "41", next: "42", want: "41 -> 42"},
		{file: "mqtt/lamps.yaml", old: "lamps/", next: "lights/", want: "publish: ['lamps/{id}/#'] -> ['lights/{id}/#']"},
		{file: "pipelines/sites.csv", old: "41", next: "42", want: "sites"},
	} {
		files := base()
		files[c.file] = strings.Replace(files[c.file], c.old, c.next, 1)
		out := h.want(3, "diff", write(t, files))
		changes := slices.DeleteFunc(strings.Split(out, "\n"), func(line string) bool {
			return !strings.HasPrefix(line, "  ") || strings.HasPrefix(line, "  note: ") || strings.HasPrefix(line, "  loss: ")
		})
		if len(changes) != 1 || !strings.Contains(changes[0], c.want) {
			t.Errorf("%s in %s, want one line with %q:\n%s", c.next, c.file, c.want, out)
		}
	}
}

func TestAnEditOfAnExportedMQTTRuleNamesTheRuleThatStays(t *testing.T) {
	slow(t)
	h := startHub(t)
	h.want(0, "mqtt", "allow", "--device", "gateway", "--publish", "lamps/#", "--subscribe", "orders/#")

	files, id := h.export(), ""
	for name, text := range files {
		if rule, isRule := strings.CutPrefix(name, "mqtt/"); isRule {
			id = strings.TrimSuffix(rule, ".yaml")
			files[name] = strings.Replace(text, "lamps", "lights", 1)
		}
	}

	out := h.want(3, "diff", write(t, files))
	wantParts(t, out, "would be created\n  publish: [lamps/#] -> [lights/#]\nwarning: ", "gemello mqtt revoke "+id)
}

func TestAssignmentsMoveWithTheDevices(t *testing.T) {
	slow(t)
	first := startHub(t, "--mqtt.generic")
	second := &hub{Node: cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), "--mqtt.generic"), t: t}
	first.want(0, "mqtt", "sensors", "apply", "zigbee", "--via", "gateway", "--template", "z/{deviceId}")
	for _, id := range []string{"a", "z"} {
		first.want(0, "device", "create", id)
		first.want(0, "mqtt", "sensors", "assign", "zigbee", "Room "+id, id)
	}
	devices, dir := first.Must(t, "device", "export"), write(t, first.export())
	lines := strings.SplitAfter(devices, "\n")
	wantParts(t, lines[0], `"id":"gateway"`)
	load := func(code int, input string, flags ...string) string {
		t.Helper()
		got, stdout, stderr := second.Run(t, input, append([]string{"device", "import"}, flags...)...)
		if got != code {
			t.Fatalf("the import exits with %d, want %d:\n%s%s", got, code, stdout, stderr)
		}
		return stdout + stderr
	}

	wantParts(t, load(1, lines[1]), "was imported, but not assigned", "the gateway gateway does not exist")
	wantParts(t, load(0, lines[2]+lines[1]+lines[0]), "imported 3 devices, 0 unchanged")
	wantParts(t, load(0, devices), "imported 0 devices, 3 unchanged")
	if out := second.want(3, "diff", dir) + second.want(0, "apply", dir); strings.Contains(out, "warning") {
		t.Error(out)
	}
	wantParts(t, second.want(0, "device", "show", "z"), `through the gateway gateway, as "Room z"`)

	second.want(0, "device", "create", "spare")
	second.want(0, "mqtt", "sensors", "assign", "zigbee", "Room a", "spare")
	wantParts(t, load(1, devices), `the device spare already is the sensor "Room a"`)
	load(0, devices, "--update")
	if out := second.want(0, "mqtt", "sensors", "show", "zigbee"); strings.Contains(out, "spare") || !strings.Contains(out, "Room a") {
		t.Error(out)
	}
}
