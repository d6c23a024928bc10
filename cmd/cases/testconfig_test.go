package cases

import (
	"path/filepath"
	"strings"
	"testing"
)

const project = `{
  "Script": "C:\\Users\\me\\job\\job.asaql",
  "TestCases": [
    {
      "Name": "Case 1",
      "Inputs": [{"InputAlias": "telemetry", "Type": "Data Stream", "Format": "Json", "FilePath": "C:\\Users\\me\\job\\test\\in.json", "ScriptType": "InputMock"}],
      "ExpectedOutputs": [
        {"OutputAlias": "alarms", "FilePath": "out.json", "Required": true, "IgnoreFields": ["ends"]},
        {"OutputAlias": "other", "FilePath": "Required", "Required": false}
      ]
    },
    {
      "Name": "Case 2",
      "Inputs": [
        {"InputAlias": "telemetry", "Type": "Data Stream", "Format": "Csv", "FilePath": "in.csv"},
        {"InputAlias": "rooms", "Type": "Reference Data", "Format": "Json", "FilePath": "rooms.json"}
      ],
      "ExpectedOutputs": [{"OutputAlias": "alarms", "FilePath": "out.json"}]
    }
  ]
}`

func TestATestConfigIsReadAsItIs(t *testing.T) {
	files := map[string]string{
		"job.asaql":            alarms,
		"test/testConfig.json": "\ufeff" + strings.ReplaceAll(project, "\n", "\r\n"),
		// Not in the order of time, which the tools don't mind.
		"test/in.json":  `[{"deviceId":"d1","t":"2000-01-01T00:00:11Z"},{"deviceId":"d1","t":"2000-01-01T00:00:02Z"}]`,
		"test/out.json": `[{"deviceId":"d1","n":1},{"deviceId":"d1","n":1}]`,
	}
	for name, script := range map[string]string{"a path of another machine": "", "the project's script": `{"name":"job","startFile":"start.asaql"}`} {
		if script != "" {
			delete(files, "job.asaql")
			files["start.asaql"], files["asaproj.json"] = alarms, script
		}
		dir := put(t, files)
		found, err := Find(dir)
		if err != nil || len(found) != 1 {
			t.Fatalf("%s: %v, %v", name, found, err)
		}
		got := runFile(t, found[0], Options{})
		if len(got) != 2 || got[0] != "" || !strings.Contains(got[1], "testConfig.json: Case 2") || !strings.Contains(got[1], "cannot read the reference rooms") {
			t.Errorf("%s: %q", name, got)
		}
	}
	delete(files, "start.asaql")
	delete(files, "asaproj.json")
	if _, err := Load(filepath.Join(put(t, files), "test", "testConfig.json")); err == nil || !strings.Contains(err.Error(), "script \"C:") {
		t.Errorf("without a script: %v", err)
	}
}

func FuzzTestConfig(f *testing.F) {
	f.Add([]byte(project))
	f.Add([]byte(`{"testCases":[{"inputs":[{}],"expectedOutputs":[{}]}]}`))
	f.Add([]byte(`{"Script":"/../x","TestCases":[{}]}`))
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text []byte) {
		if !isTestConfig(text) {
			return
		}
		list, err := parseTestConfig(filepath.Join(dir, "testConfig.json"), text, nil)
		if err == nil && len(list) == 0 {
			t.Error("neither a case nor an error")
		}
	})
}
