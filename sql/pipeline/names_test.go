package pipeline

import (
	"encoding/json"
	"testing"
)

func TestNamesAreReadAsTheyAreWritten(t *testing.T) {
	for _, c := range []struct{ text, json, back string }{
		{"", `{}`, ""},
		{" b = topic , a=devices ", `{"a":"devices","b":"topic"}`, "a=devices,b=topic"},
		{`{"a,b":"x"}`, `{"a,b":"x"}`, `{"a,b":"x"}`},
	} {
		var n, m Names
		if err := n.UnmarshalText([]byte(c.text)); err != nil {
			t.Fatal(err)
		}
		b, err := json.Marshal(n)
		if err != nil || string(b) != c.json {
			t.Errorf("%q: %s, %v", c.text, b, err)
		}
		if err := json.Unmarshal(b, &m); err != nil || m != n {
			t.Errorf("%s is read as %q, %v", b, m, err)
		}
		if text := n.String(); text != c.back {
			t.Errorf("%q is written as %q", c.text, text)
		}
	}
	for _, bad := range []string{"a", "a=", "=b", "a=b,a=c", "{"} {
		if n := Names(""); n.UnmarshalText([]byte(bad)) == nil {
			t.Errorf("%q is taken", bad)
		}
	}
}
