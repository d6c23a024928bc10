package cases

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

func TestFilesAreReadAsTheyAreSaved(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"a.txt":   "a;b\n1;x\n",
		"a.csv":   `{"a":1,"b":"x"}`,
		"a.tsv":   "\ufeffa\tb\r\n1\tx\r\n",
		"a.jsonl": "\xff\xfe{\x00\"\x00a\x00\"\x00:\x001\x00,\x00\"\x00b\x00\"\x00:\x00\"\x00x\x00\"\x00}\x00",
	} {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		c := Content{File: file}
		if got, err := c.read(false); err != nil || len(got.texts) != 1 || string(got.texts[0]) != `{"a":1,"b":"x"}` {
			t.Errorf("%s: %q, %v", name, got.texts, err)
		}
	}
}

func FuzzComparedRows(f *testing.F) {
	for _, text := range []string{`{"a":1.0,"b":[{"c":"\u00e9"}]}`, "{}", "{"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, r []byte) {
		if len(r) == 0 {
			return
		}
		if rows := rowsOf([][]byte{r}); compact(rows) == nil {
			var c canon
			once := c.row(nil, rows[0].text, nil)
			if !json.Valid(once) || string(c.row(nil, once, nil)) != string(once) {
				t.Errorf("%s is compared as %s", r, once)
			}
			columnsOf(once)
		}
	})
}
