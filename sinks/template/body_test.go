package template

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/rows"
)

func testRow(value string) *Row {
	return NewRow(new(rows.Scanner), &eventlog.Record{Topic: "alarms", Key: []byte("d1"), Value: []byte(value), Timestamp: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)})
}

func TestTemplates(t *testing.T) {
	const row = `{"deviceId":"a\"b\n","t":20.5,"ok":true,"no":null,"at":{"city":"Köln","xy":[1,{"z":"q"}]},"max temp":9}`
	for text, want := range map[string]string{
		`{"text":"{{deviceId}} has {{ .t }} °C"}`:           `{"text":"a\"b\n has 20.5 °C"}`,
		`{"id":{{deviceId}},"v":{"t":{{t}}}}`:               `{"id":"a\"b\n","v":{"t":20.5}}`,
		`["{{at.city}}",{{at.xy[0]}},{{.at.xy.1.z}}]`:       `["Köln",1,"q"]`,
		`["{{at.xy}}",{{at.xy}}]`:                           `["[1,{\"z\":\"q\"}]",[1,{"z":"q"}]]`,
		`["{{no}}{{gone}}",{{no}},{{t.x}},{{at.xy[2]}}]`:    `["",null,null,null]`,
		`[{{OK}},{{['max temp']}}]`:                         `[true,9]`,
		`["\"{{t}}\\",{{t}}]`:                               `["\"20.5\\",20.5]`,
		`["{{$key}} {{$topic}}",{{$timestamp}}]`:            `["d1 alarms","2030-01-02T03:04:05.000Z"]`,
		`{{.}}`:                                             row,
		`{"text":"\u007b{not a placeholder}}","a":{"b":1}}`: `{"text":"\u007b{not a placeholder}}","a":{"b":1}}`,
	} {
		tmpl, err := ParseBody(text, "")
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if got, err := tmpl.Render(testRow(row)); err != nil || string(got) != want {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestBadTemplatesAreRejected(t *testing.T) {
	for _, text := range []string{
		`{{a is hot`, `["{{a}}",]`, `{"a":"{{a}"}`, `{"a":"{{}}"}`, `{"a":{{json .a}}}`, `{"a":"{{a..b}}"}`, `{"a":"{{$nothing}}"}`,
		`{"a":"\{{a}}"}`, `{"a":"\u00{{a}}41"}`, `{"a":1{{a}}}`, `{ {{a}}:1}`, `{"a":"{{a}}"`,
	} {
		if _, err := ParseBody(text, ""); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

func TestRowsThatATemplateCannotRender(t *testing.T) {
	tmpl, err := ParseBody(`"`+strings.Repeat("{{a}}", 100)+`"`, "")
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]string{`[1]`: "not a JSON object", `{"a":"` + strings.Repeat("x", 100_000) + `"}`: "more than 4 MiB"} {
		if _, err := tmpl.Render(testRow(value)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

// Whatever the template and the row are, a JSON body is valid, and a text stays one value.
func FuzzTemplate(f *testing.F) {
	f.Add(`{"text":"{{a}}","v":{{b.c[0]}},"all":{{.}}}`, `{"a":"\",\"x\":\"","b":{"c":[{"d":"\ud800"}]}}`)
	f.Add(`["\\{{a}}\"",{{a}}]`, "{\"a\":\"\\\\\\u0000{{a}}\xff\"}")
	fixed, err := ParseBody(`{"text":"<{{a}}>"}`, "")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text, row string) {
		if tmpl, err := ParseBody(text, ""); err == nil {
			if body, err := tmpl.Render(testRow(row)); err == nil && tmpl.isJSON && !json.Valid(body) {
				t.Errorf("the body is not JSON: %s", body)
			}
		}
		if !utf8.ValidString(row) {
			return
		}
		body, err := fixed.Render(testRow(`{"a":` + string(plainjson.Encode(row)) + `}`))
		var got map[string]string
		if err != nil || json.Unmarshal(body, &got) != nil || len(got) != 1 || got["text"] != "<"+row+">" {
			t.Errorf("the text %q gives %s, %v", row, body, err)
		}
	})
}
