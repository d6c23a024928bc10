package pipeline

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestEqualPayloadSettingsHaveOneHash(t *testing.T) {
	hash := func(members string) [32]byte {
		d := Default()
		if err := json.Unmarshal([]byte("{"+members+"}"), &d); err != nil {
			t.Fatal(err)
		}
		return d.Hash("plan")
	}
	seen := map[[32]byte]bool{}
	for _, same := range [][2]string{
		{``, `"format":"JSON","header":null,"columns":[]`},
		{`"format":"cbor"`, `"format":"CBOR"`},
		{`"format":"csv"`, `"format":"csv","delimiter":"comma","header":true`},
		{`"format":"csv","delimiter":"\t"`, `"format":"csv","delimiter":"\\t"`},
		{`"format":"csv","columns":["a"]`, `"format":"csv","columns":[ "a" ],"header":false`},
	} {
		h := hash(same[0])
		if h != hash(same[1]) || seen[h] {
			t.Errorf("%s and %s must have the same hash, and no other settings", same[0], same[1])
		}
		seen[h] = true
	}
}

func TestPayloadSettingsAreStoredAsDocumented(t *testing.T) {
	d := Definition{Format: CSV, Columns: ColumnsOf("t", "a,b")}.EnsureDefaults()
	b, err := json.Marshal(&d)
	if want := `"format":"csv","delimiter":",","header":false,"columns":["t","a,b"]}`; err != nil || !strings.HasSuffix(string(b), want) {
		t.Fatalf("%s, %v; want it to end in %s", b, err, want)
	}
	var back Definition
	if err := json.Unmarshal(b, &back); err != nil || back != d {
		t.Errorf("read back as %+v, %v", back, err)
	}
	for _, c := range []Columns{"", ColumnsOf("a b", "c"), d.Columns} {
		var back Columns
		if err := back.UnmarshalText([]byte(c.String())); err != nil || back != c {
			t.Errorf("the text %s is read back as %s, %v", c, back, err)
		}
	}
}

func TestWrongPayloadSettingsNameTheirKey(t *testing.T) {
	for p, key := range map[Payload]string{
		{Format: "xml"}:                             "format",
		{Delimiter: ";"}:                            "delimiter",
		{Format: CBOR, Columns: ColumnsOf("a")}:     "columns",
		{Format: CSV, Delimiter: ";;"}:              "delimiter",
		{Format: CSV, Delimiter: `"`}:               "delimiter",
		{Format: CSV, Header: "false"}:              "header",
		{Format: CSV, Columns: ColumnsOf("a", "")}:  "columns",
		{Format: CSV, Columns: ColumnsOf("a", "a")}: "columns",
	} {
		if err := p.Validate(); err == nil || err.Key != key {
			t.Errorf("%#v: %v, want an error about %s", p, err, key)
		}
	}
}
