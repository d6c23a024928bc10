package api

import (
	"strings"
	"testing"
)

func TestShortKeysStayShortWhenTheyAreRenewed(t *testing.T) {
	b := newBench(t)
	b.must(200, "PUT", "/devices/d1", `{"shortKeys":true}`)
	old, secondary := b.keysOf("/devices/d1")
	b.must(200, "POST", "/devices/keys/regenerate", `{"policyKey":"primaryKey","devices":[{"id":"d1"}]}`)
	if renewed, _ := b.keysOf("/devices/d1"); len(old) != 32 || len(secondary) != 32 || len(renewed) != 32 || renewed == old {
		t.Errorf("the keys are %s and %s, and the renewed key is %s", old, secondary, renewed)
	}
}

func TestThumbprintsMayBeWrittenAsOpenSSLPrintsThem(t *testing.T) {
	printed, want := strings.Repeat("ab:", 19)+"ab", strings.Repeat("AB", 20)
	made := newBench(t).must(200, "PUT", "/devices/d1",
		`{"authentication":{"x509Thumbprint":{"primaryThumbprint":"`+printed+`","secondaryThumbprint":"sha1 Fingerprint=`+printed+`"}}}`)
	got := made["authentication"].(map[string]any)["x509Thumbprint"].(map[string]any)
	if got["primaryThumbprint"] != want || got["secondaryThumbprint"] != want {
		t.Errorf("the thumbprints are %v", got)
	}
}
