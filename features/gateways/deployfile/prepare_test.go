package deployfile

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/internal/plainjson"
)

func agent(members string) []byte {
	return []byte(`{"modulesContent":{"$edgeAgent":{` + members + `}}}`)
}

func whole(module string) []byte {
	return agent(`"properties.desired":{"schemaVersion":"1.1","modules":{"m":` + module + `}}`)
}

func TestFilesBecomeReferencesByHash(t *testing.T) {
	dir, content := t.TempDir(), "\ufeffid,site\r\n"
	if err := os.WriteFile(filepath.Join(dir, "sites.csv"), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	const file = `{"file":"./sites.csv"}`
	reference := fmt.Sprintf(`{"file":"sites.csv","sha256":"%x"}`, sha256.Sum256([]byte(content)))
	for _, in := range [][]byte{
		whole(`{"settings":{"functions":{"f":` + file + `},"query":` + file + `,"references":{"r":` + file + `}}}`),
		agent(`"properties.desired.modules.m":{"Settings":{"Query":` + file + `}}`),
		agent(`"properties.desired.modules.m.settings.references.r":` + file),
	} {
		got, files, err := Prepare(in, dir)
		want := strings.ReplaceAll(string(in), file, reference)
		if err != nil || len(got) != len(want) || strings.Count(string(got), reference) != strings.Count(want, reference) {
			t.Errorf("%s became %s, %v", in, got, err)
		}
		if len(files) != 1 || string(files[0].Content) != content {
			t.Errorf("%s has the files %q", in, files)
		}
		if again, files, err := Prepare(got, t.TempDir()); err != nil || string(again) != string(got) || files != nil {
			t.Errorf("a prepared manifest became %s, %v", again, err)
		}
	}
	if _, files, err := Prepare(whole(`{"env":{"query":`+file+`},"settings":{"other":`+file+`}}`), dir); err != nil || files != nil {
		t.Errorf("other members name the files %q, %v", files, err)
	}
	_, _, err := Prepare(whole(`{"settings":{"functions":{"f":{"file":"gone.js"}}}}`), dir)
	if err == nil || !strings.Contains(err.Error(), `module "m": settings.functions.f`) || !strings.Contains(err.Error(), "gone.js") {
		t.Errorf("a missing file: %v", err)
	}
}

func TestALongQueryBecomesAFile(t *testing.T) {
	query := "SELECT 1" + strings.Repeat(" ", device.MaxTwinString)
	got, files, err := Prepare(whole(`{"settings":{"query":"`+query+`"}}`), ".")
	if err != nil || len(files) != 1 || string(files[0].Content) != query || !strings.Contains(string(got), `"query":{"file":"m.sql","sha256":"`+files[0].SHA256) {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestCreateOptionsFitIntoATwin(t *testing.T) {
	options := `{"Labels":{"com.example":"x` + strings.Repeat("é", device.MaxTwinString) + `"}}`
	quoted, _ := json.Marshal(options)
	for _, given := range []string{options, string(quoted)} {
		content, _, err := Prepare(whole(`{"type":"docker","settings":{"image":"i","createOptions":`+given+`}}`), ".")
		if err != nil {
			t.Fatal(err)
		}
		modules, err := (&device.Configuration{Content: content}).Deployment()
		if err != nil {
			t.Fatal(err)
		}
		if a, err := manifest.ParseAgent(plainjson.Encode(modules[manifest.AgentID].Desired)); err != nil || string(a.Modules[0].CreateOptions) != options {
			t.Errorf("the gateway reads other createOptions: %v", err)
		}
	}
}

func TestContentIsFoundInBothForms(t *testing.T) {
	for in, found := range map[string]bool{
		`{"$schema-template":"4.0.0","modulesContent":{}}`: true, `{"id":"d","content":{"modulesContent":{}}}`: true,
		`{"content":{}}`: false, `[]`: false, `null`: false,
	} {
		if got, err := Content([]byte(in)); (err == nil) != found || found && string(got) != `{"modulesContent":{}}` {
			t.Errorf("%s: got %s, %v", in, got, err)
		}
	}
}
