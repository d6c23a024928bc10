package cases

import (
	"fmt"
	"strings"
	"testing"
)

func TestEqualValuesAreEqualTexts(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{`{"a":1,"b":2}`, `{"b":2.0,"a":1e0}`, true},
		{`{"a":9007199254740993}`, `{"a":9007199254740992}`, false},
		{`{"a":9007199254740992}`, `{"a":9007199254740992.0}`, true},
		{`{"a":9.223372036854776E18}`, `{"a":9223372036854775808.0}`, true},
		{`{"a":0.1}`, `{"a":0.10000000000000001}`, true},
		{`{"a":0.1}`, `{"a":0.2}`, false},
		{`{"a":4611686018427388000}`, `{"a":4611686018427387904.0}`, true}, // a float as rows have it
		{`{"a":-0}`, `{"a":0.0}`, true},
		{`{"a":1}`, `{"a":"1"}`, false},
		{`{"a":null}`, `{}`, false},
		{`{"a":"\u00e9\/"}`, `{"a":"é/"}`, true},
		{`{"\u0061":[1,{"x":1,"y":2}]}`, `{"a":[1.0,{"y":2,"x":1}]}`, true},
		{`{"a":[1,2]}`, `{"a":[2,1]}`, false},
		{`{"a":"2000-01-01T00:00:10.0000000Z"}`, `{"a":"2000-01-01T00:00:10Z"}`, true},
		{`{"a":"2000-01-01T00:00:10.1200000Z"}`, `{"a":"2000-01-01T00:00:10.12Z"}`, true},
		{`{"a":"2000-01-01T10:05:00.0000000Z"}`, `{"a":"2000-01-01T11:05:00+01:00"}`, true},
		{`{"a":"2000-01-01T10:05:00.0000000Z"}`, `{"a":"2000-01-01 10:05+00"}`, true},
		{`{"a":"2000-01-01T10:05:00.0000000Z"}`, `{"a":"2000-01-01T10:05:00+01:00"}`, false},
		{`{"a":"2000-01-01T00:00:10.12Z"}`, `{"a":"2000-01-01T00:00:10.13Z"}`, false},
		{`{"a":"2000-01-01T00:00:10.Z"}`, `{"a":"2000-01-01T00:00:10Z"}`, false},
		{`{"a":1e999}`, `{"a":1e998}`, false},
		{`{"a":true,"b":false,"c":{},"d":[]}`, `{"d":[],"c":{},"b":false,"a":true}`, true},
	} {
		var form canon
		a, b := string(form.row(nil, []byte(c.a), nil)), string(form.row(nil, []byte(c.b), nil))
		if (a == b) != c.same {
			t.Errorf("%s is %s and %s is %s", c.a, a, c.b, b)
		}
	}
}

func lines(texts string) (all [][]byte) {
	for _, text := range strings.Fields(texts) {
		all = append(all, []byte(text))
	}
	return all
}

func TestRowsCompareAsMultisets(t *testing.T) {
	for _, c := range []struct {
		want, got string
		e         Expectation
		diff      string // missing and unexpected rows, misplaced ones, nearest columns
	}{
		{`{"a":1} {"a":2}`, `{"a":2} {"a":1}`, Expectation{}, ""},
		{``, ``, Expectation{}, ""},
		{`{"a":1} {"a":1}`, `{"a":1}`, Expectation{}, "1 0 0"},
		{`{"a":1}`, `{"a":1} {"a":1.0}`, Expectation{}, "0 1 0"},
		{``, `{"a":1}`, Expectation{}, "0 1 0"},
		{`{"a":1,"t":5}`, `{"a":1,"t":6}`, Expectation{Ignore: []string{"t"}}, ""},
		{`{"a":1,"t":5} {"t":1}`, `{"t":2} {"t":3,"a":1}`, Expectation{Ignore: []string{"t"}}, ""},
		{`{"a":1,"t":5}`, `{"a":1}`, Expectation{Ignore: []string{"t"}}, ""},
		{`{"a":1} {"a":2} {"a":3}`, `{"a":1} {"a":3} {"a":2}`, Expectation{Ordered: true}, "0 0 2 a"},
		{`{"a":1} {"a":2.0}`, `{"a":1} {"a":2}`, Expectation{Ordered: true}, ""},
		// The second is nearer to what is missing than the first.
		{`{"k":"x","n":3,"m":1}`, `{"k":"x","n":2,"m":2} {"k":"x","n":2,"m":1}`, Expectation{}, "1 2 0 n"},
		{`{"k":"x","n":3}`, `{"k":"x","o":3}`, Expectation{}, "1 1 0 n o"},
		{`{"k":"x"}`, `{"k":"y"}`, Expectation{}, "1 1 0"},
	} {
		d, err := compare(lines(c.want), lines(c.got), &c.e)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if d != nil {
			missing, unexpected := d.Rows()
			got = fmt.Sprint(missing, unexpected, d.Misplaced)
			columns := d.Pair.Columns
			for _, p := range d.Pairs {
				columns = append(columns, p.Columns...)
			}
			for _, column := range columns {
				got += " " + column.Name
			}
		}
		if got != c.diff {
			t.Errorf("%s and %s: %q, want %q", c.want, c.got, got, c.diff)
		}
	}
	for _, wrong := range []string{`{"a":`, `[1]`, `1`} {
		if _, err := compare(lines(wrong), nil, &Expectation{}); err == nil || !strings.Contains(err.Error(), "row 1") {
			t.Errorf("%s is taken as a row: %v", wrong, err)
		}
	}
}
