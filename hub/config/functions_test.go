package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
)

func TestFunctionsAreReadFromFilesAndPrintedAsCode(t *testing.T) {
	file := filepath.Join(t.TempDir(), "f.js")
	if err := os.WriteFile(file, []byte("function main(x) {\r\n  return x;\r\n}\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	want := pipeline.FunctionsOf(map[string]string{"f": "function main(x) {\n  return x;\n}\n", "g": "x => x"})
	text := "pipelines:\n- name: p\n  query: SELECT udf.f(udf.g(v)) AS v INTO o FROM devices\n  functions: {f: '" + file + "', g: x => x}\n"
	for range 2 {
		c, err := loadSinks(t, text)
		if err != nil || c.Pipelines[0].Functions != want {
			t.Fatalf("%s\nis read as %+v, %v", text, c, err)
		}
		var printed strings.Builder
		if err := c.Print(&printed); err != nil {
			t.Fatal(err)
		}
		text = printed.String()
	}
}
