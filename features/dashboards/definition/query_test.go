package definition

import (
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/sql/past"
)

// Whatever a value contains, it is one constant in both languages.
func FuzzAValueIsNeverText(f *testing.F) {
	for _, value := range []string{"", "milan", "' OR 1=1 --", `\' OR true OR '`, "x' UNION SELECT a FROM secret WHERE '1", "@other", "$twin", "/*", "]\"\n\x00"} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if !utf8.ValidString(value) || len(value) > MaxValue {
			return
		}
		values := Values{"v": value}
		q := Query{SQL: "SELECT a FROM t WHERE a = @v AND b = '@v' -- @none", Devices: "SELECT * FROM devices WHERE tags.a = @v"}
		compiled, err := q.CompileSQL(values.Lookup, past.CompileOptions{})
		if err != nil || len(compiled.Sources) != 1 || len(compiled.Outputs) != 1 {
			t.Fatalf("SQL: %+v, %v", compiled, err)
		}
		parsed, err := q.CompileDevices(values.Lookup)
		if err != nil {
			t.Fatal(err)
		}
		// Other nodes get the query as its text.
		again, err := query.Parse(parsed.String())
		if err != nil {
			t.Fatal(err)
		}
		for _, q := range []*query.Query{parsed, again} {
			if c, ok := q.Where.(*query.Binary).Y.(*query.Const); !ok || c.Value != query.OfString(value) {
				t.Errorf("the device query is %s", q)
			}
		}
	})
}

func TestValuesInDeviceQueries(t *testing.T) {
	values := Values{"all": nil, "n": -2.5, "yes": true, "s": "x"}
	for condition, want := range map[string]string{
		"tags.a = @all AND @all = tags.b":  "true AND true",
		"tags.a > @n AND tags.b = @yes":    "tags.a > -2.5 AND tags.b = true",
		"tags.a IN [@s, @n] OR x = '@all'": "tags.a IN ['x', -2.5] OR x = '@all'",
	} {
		const start = "SELECT * FROM devices WHERE "
		got, err := (&Query{Devices: start + condition}).CompileDevices(values.Lookup)
		if expected, _ := query.Parse(start + want); err != nil || got.String() != expected.String() {
			t.Errorf("%s gives %v (%v)", condition, got, err)
		}
	}
}

func TestOtherQueriesHaveNoVariables(t *testing.T) {
	if _, err := query.Parse("SELECT * FROM devices WHERE a = @v"); err == nil {
		t.Error("a plain device query has accepted a variable")
	}
}
