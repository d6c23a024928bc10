package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
)

func loadSinks(t *testing.T, text string) (*config.Config, error) {
	t.Helper()
	return (&config.Source{File: configtest.File(t, "hub.yaml", text), LookupEnv: func(string) (string, bool) { return "", false }}).Load()
}

func TestTheSecretsOfSinksComeFromFilesAndAreNotPrinted(t *testing.T) {
	file := configtest.File(t, "url", "postgres://u:SECRET@db/d\n")
	c, err := loadSinks(t, fmt.Sprintf(`sinks:
  - {name: a, topic: t, postgres_file: %q, key: [x, y]}
  - {name: b, topic: t, postgres: %q}
  - {name: c, topic: t, webhook: "https://example.com/SECRET"}
  - {name: d, topic: t, files: "https://example.com/c?sig=SECRET"}
  - {name: e, topic: t, files: "s3://bucket/prefix"}
`, file, "@"+file))
	if err != nil {
		t.Fatal(err)
	}
	all, err := c.ReadSinks()
	if err != nil || all[0].Postgres != "postgres://u:SECRET@db/d" || all[1].Postgres != all[0].Postgres {
		t.Errorf("read %+v, %v", all, err)
	}
	var printed strings.Builder
	if err := c.Print(&printed); err != nil || strings.Contains(printed.String(), "SECRET") || !strings.Contains(printed.String(), "s3://bucket/prefix") {
		t.Errorf("printed %s, %v", &printed, err)
	}
}

func TestAnInvalidSinkIsNamedWithoutItsSecret(t *testing.T) {
	for sinks, want := range map[string]string{
		`{name: a, topic: t, postgres: "postgres://u:SECRET@db/d"}`:    ":1: sinks[0].postgres: secrets are not allowed",
		`{name: a, topic: t, postgres_file: /no/such/file}`:            "sinks[0].postgres: cannot read",
		`{name: a, topic: t, files: f, quiet: 1m}`:                     "sinks[0].quiet: this option belongs to webhook sinks",
		`{name: a, topic: t, files: f, table_file: t}`:                 "unknown key",
		`{name: a, topic: t, files: f}, {name: a, topic: u, files: g}`: "sinks[1].name: another sink has the same name",
	} {
		if _, err := loadSinks(t, "sinks: ["+sinks+"]"); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: got %v, want %q", sinks, err, want)
		}
	}
}
