package typefile

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestOddTextsSurviveAnExport(t *testing.T) {
	for _, text := range []string{"", "\ta\nb", "\n\n a", "\n", " a\nb", "a\n\tb\n\n", "a \r\n\tb ", "a\r\r\nb", "\ra", "\ufeff", "a\u2028\nb", "\u0085\x1b\x00😀", "null", "1e3", "a: b, # c", "<<"} {
		want := definition.Type{
			Name: "t", Description: text, Devices: "tags.a = 1", Fields: []definition.Field{{Name: "true", Kind: definition.Text, Label: text}},
			Drivers: []definition.Driver{{Format: pipeline.Bytes, Decoder: pipeline.Source(text + "{}")}},
		}
		r := Describe(want)
		got, err := Parse("x.yaml", []byte(r.YAML), Options{
			Source: func(string) (pipeline.Source, error) { return pipeline.Source(r.Files[0].Text), nil },
			Load:   func(*sql.UserFunction) error { return nil },
		})
		if err != nil {
			t.Fatalf("%q: %v in\n%s", text, err, r.YAML)
		}
		again := Describe(*got.Type)
		if again.YAML != r.YAML || !slices.Equal(again.Files, r.Files) || got.Description != text || got.Fields[0] != want.Fields[0] {
			t.Errorf("%q:\n%s\nhas become\n%s", text, r.YAML, again.YAML)
		}
	}
}

func TestAnExportHasFilesAndNoDefaults(t *testing.T) {
	r := Describe(definition.Type{
		Name: "t", Devices: "tags.a IN [1, 2]", Fields: []definition.Field{{Name: "v", Kind: definition.Number}},
		Drivers: []definition.Driver{{Format: pipeline.CSV, Delimiter: "comma", Header: new(false), Columns: []string{"v"}}, {Decoder: "{}\r\n"}},
	})
	const want = "name: t\ndevices: tags.a IN [1, 2]\nfields:\n  v: {type: number}\ndrivers:\n  - format: csv\n    columns: [v]\n  - decoder: t/driver-2.js\n"
	if r.YAML != want || !slices.Equal(r.Files, []resource.File{{Name: "t/driver-2.js", Text: "{}\n"}}) {
		t.Errorf("got %q with\n%s", r.Files, r.YAML)
	}
}

func TestEverySettingHasAKeyInTheFile(t *testing.T) {
	for _, part := range []any{definition.Type{}, definition.Field{}, definition.Driver{}, definition.Pairs{}} {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(part)) {
			if key, _, _ := strings.Cut(f.Tag.Get("yaml"), ","); len(key) < 2 && f.Name != "Name" {
				t.Errorf("%T.%s is not exported", part, f.Name)
			}
		}
	}
}
