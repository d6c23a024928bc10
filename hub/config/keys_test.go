package config_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/windows/pipeline"
)

const configPages = "../../docs/reference/configuration.md"

// TestConfigurationPages: every key has a row on one of the pages, with its default
// and what --help says of it.
func TestConfigurationPages(t *testing.T) {
	paths, err := filepath.Glob(configPages)
	if err != nil {
		t.Fatal(err)
	}
	page := ""
	for _, path := range paths {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		page += string(b)
	}
	known := map[string]bool{}
	for _, k := range config.Keys(config.Default()) {
		known[k.Path] = true
		row := "| `" + k.Path + "` | " + pageDefault(k) + " | " + k.Usage + " |"
		if k.Secret {
			row = "`" + k.Env() + "`"
		}
		if n := strings.Count(page, row+"\n"); n != 1 && !(k.Secret && strings.Contains(page, row)) {
			t.Errorf("%s: %d have the row, want 1\n%s", configPages, n, row)
		}
	}
	for _, item := range []any{pipeline.Definition{}, config.BridgeConfig{}, config.RouteConfig{}, config.EnrichmentConfig{}, config.WebhookConfig{}} {
		for _, name := range config.FieldNames(reflect.TypeOf(item)) {
			if !strings.Contains(page, "\n| `"+name+"` | ") {
				t.Errorf("%s lacks a row for %s of %T", configPages, name, item)
			}
		}
	}
	for line := range strings.Lines(page) {
		key, _, ok := strings.Cut(strings.TrimPrefix(line, "| `"), "` | ")
		if ok && strings.Contains(key, ".") && strings.HasPrefix(line, "| `") && !known[key] {
			t.Errorf("%s has a row for %s, which is no key", configPages, key)
		}
	}
}

func pageDefault(k config.Key) string {
	if text := config.LeafText(k.Value); text != "" && k.Path != "pipelines" && k.Path != "bridges" {
		return fmt.Sprintf("`%s`", text)
	}
	return ""
}
