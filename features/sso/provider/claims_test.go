package provider

import (
	"encoding/json"
	"strings"
	"testing"
)

const someClaims = `{"one":"a b","list":["a",1,{"x":"y"},"b"],"flag":true,"id":9007199254740993,
	"object":{"z":{"1":"x"},"on":true,"off":false,"null":null,"text":"no"},"objects":[{"z":{}},{"admin":true}],"empty":[],"realm_access":{"roles":["r"]},
	"https://example.com/roles":["u"],"resource_access":{"hub.example.com":{"roles":["c"]}}}`

func TestValuesOfAClaim(t *testing.T) {
	var c claims
	if err := json.Unmarshal([]byte(someClaims), &c); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"one": "a b", "list": "a,1,b", "flag": "true", "empty": "", "realm_access": "", "realm_access.roles": "r",
		"https://example.com/roles": "u", "resource_access.hub.example.com.roles": "c",
		"id": "9007199254740993", "object": "on,z", "objects": "z",
		"roles": "missing", "one.roles": "missing", "realm_accessXroles": "missing", "realm_access.": "missing",
	} {
		values, found := c.values(name)
		if got := strings.Join(values, ","); found != (want != "missing") || found && got != want {
			t.Errorf("%s has %q (found: %v), want %q", name, values, found, want)
		}
	}
}

func FuzzValuesOfAClaim(f *testing.F) {
	f.Add(someClaims, "resource_access.hub.example.com.roles")
	f.Fuzz(func(t *testing.T, text, name string) {
		var c claims
		if json.Unmarshal([]byte(text), &c) != nil {
			return
		}
		if values, found := c.values(name); !found && len(values) > 0 {
			t.Errorf("the missing claim %q has the values %q", name, values)
		}
	})
}
