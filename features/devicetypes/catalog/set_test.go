package catalog

import (
	"strings"
	"testing"
)

func TestAStoredVersionOfTheSQLRulesIsIgnored(t *testing.T) {
	const (
		stored  = `{"version":1,"etag":"old","sqlRules":5,"name":"t","devices":"*","fields":[{"name":"v","type":"number"}]}`
		applied = `{"version":1,"etag":"new","name":"t","devices":"*","fields":[{"name":"v","type":"number"}]}`
	)

	old := decode("t", []byte(stored))
	if old.Err != nil {
		t.Fatal(old.Err)
	}
	if !collection().Same(old, decode("t", []byte(applied))) {
		t.Error("applying the type again counts as a change")
	}
	if r := collection().Describe(old); r.ETag != "old" || strings.Contains(r.YAML, "sql_rules") {
		t.Errorf("the type has the ETag %s, and is exported as %s", r.ETag, r.YAML)
	}
}
