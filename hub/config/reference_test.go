package config

import (
	"cmp"
	"flag"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/refdocs"
)

var update = flag.Bool("update", false, "rewrite the reference page")

const referencePage = "../../docs/reference/configuration.md"

// withoutUsage describes the fields of a pipeline or sink that have no usage tag, because the tag would
// make them flags of the apply command.
var withoutUsage = map[string]string{
	"pipelines[].name":  "name of the pipeline: 1 to 64 letters, digits, hyphens, underscores or dots",
	"sinks[].name":      "name of the sink: 1 to 64 letters, digits, hyphens, underscores or dots",
	"alarms[].name":     "name of the alarm rule: 1 to 64 letters, digits, hyphens, underscores or dots",
	"pipelines[].query": "SQL query, of the form 'SELECT … INTO … FROM …'; query_file can name a file with the query instead",
	"pipelines[].grace": "how long closed windows still take late records, like GRACE in the query",
}

func TestReferencePageOfConfiguration(t *testing.T) {
	var entries []refdocs.Entry
	add := func(path, usage string, value reflect.Value) {
		if usage = cmp.Or(usage, withoutUsage[path]); usage == "" {
			t.Errorf("%s has no usage tag", path)
		}
		entries = append(entries, refdocs.Entry{Name: path, Text: refdocs.Row(refdocs.Code(path), refdocs.Code(LeafText(value)), refdocs.Sentence(usage))})
	}
	for _, k := range Keys(Default()) {
		if k.Secret {
			continue
		}
		add(k.Path, k.Usage, k.Value)
		if IsItems(k.Value.Type()) {
			item := defaultItem(k.Value.Type().Elem())
			for _, name := range FieldNames(item.Type()) {
				value, tag, _ := FieldNamed(item, name)
				add(k.Path+"[]."+name, tag.Get("usage"), value)
			}
		}
	}
	refdocs.Check(t, referencePage, *update, refdocs.Header("Key", "Default", "Description"), entries)
}

func TestEverySecretIsDocumented(t *testing.T) {
	page, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range Keys(Default()) {
		if row := refdocs.Row(refdocs.Code(k.Env()), refdocs.Code(k.Path+"_file")); k.Secret && !strings.Contains(string(page), strings.TrimSpace(row)) {
			t.Errorf("the table of secrets in %s has no row that ends with %s", referencePage, row)
		}
	}
}
