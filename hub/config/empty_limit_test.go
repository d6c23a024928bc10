package config

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func decodeText(text string) (*Config, error) {
	root, err := ParseYAML("F", []byte(text))
	if err != nil {
		return nil, err
	}
	c := Default()
	return c, DecodeNode("F", "", root, reflect.ValueOf(c).Elem(), map[string]string{})
}

func TestAnEmptyLimitIsRefused(t *testing.T) {
	files := []string{"ip_filter:", "updates: {signers: }", "routes: [{condition: }]"}
	for _, value := range []string{"", "~", "''", "' '", "','", "[]"} {
		for _, key := range []string{"devices", "topics", "writable_tags"} {
			files = append(files, "oidc: {roles: [{"+key+": "+value+"}]}")
		}
		files = append(files, "alarms: [{devices: "+value+"}]")
	}
	for _, text := range files {
		if _, err := decodeText(text); err == nil || !strings.Contains(err.Error(), "would limit nothing") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestARoleKeepsItsWholeClaimValueWhenPrintedAndRead(t *testing.T) {
	c, err := loadOIDC(map[string]string{"roles": `[{values: "CN=Ops, DC=corp", role: viewer}]`})
	if err != nil {
		t.Fatal(err)
	}
	var printed strings.Builder
	if err := c.Print(&printed); err != nil {
		t.Fatal(err)
	}
	if c, err = decodeText(printed.String()); err != nil {
		t.Fatal(err)
	}
	if got := c.OIDC.Roles[0].Values; !slices.Equal(got, []string{"CN=Ops, DC=corp"}) {
		t.Errorf("the values are %q", got)
	}
}
