package advice

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql/pipeline"
)

func newType() *definition.Type {
	return &definition.Type{
		Name: "th", Devices: "tags.a = 1", Drivers: []definition.Driver{{Time: "ts"}},
		Fields: []definition.Field{{Name: "t", Kind: definition.Number, Min: new(-40.0), Max: new(80.0)}, {Name: "h", Kind: definition.Number}},
	}
}

func TestAnEditNamesTheReadersOfChangedFields(t *testing.T) {
	var running []pipeline.Definition
	for _, query := range []string{"t: SELECT T INTO o FROM devices", "all: SELECT * INTO o FROM devices", "topic: SELECT t INTO o FROM other", "timed: SELECT h INTO o FROM devices TIMESTAMP BY $time"} {
		d := pipeline.Default()
		d.Name, d.Query, _ = strings.Cut(query, ": ")
		running = append(running, d)
	}
	rules := []alarm.Stored{{Rule: alarm.Rule{Name: "damp", When: "h > 80", Clear: "t > 0"}}}
	for want, edit := range map[string]func(*definition.Type){
		"":                                       func(d *definition.Type) { d.Fields[0].Label = "Temperature" },
		"t reads t; all reads t; damp reads t; ": func(d *definition.Type) { d.Fields[0].Max = new(90.0) },
		"all reads h; timed reads h; damp reads h; ": func(d *definition.Type) { d.Drivers[0].Select = map[string]string{"h": "rh"} },
		"timed reads $time; ":                        func(d *definition.Type) { d.Drivers[0].Zone = "Europe/Rome" },
	} {
		edited := newType()
		edit(edited)
		short := strings.NewReplacer("the pipeline ", "", "the alarm rule ", "", ", which the type changes for new messages", "; ")
		if got := short.Replace(strings.Join(Readers(ChangedFields(newType(), edited), running, rules), "")); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLimitsThatHideWhatARuleLooksFor(t *testing.T) {
	for when, want := range map[string]string{
		"t > 90": "above 80 (max) NULL, so the rule cannot see", "80 < T": "the rule cannot see", "NOT t >= -40": "below -40 (min) NULL, so the rule cannot see",
		"t > 60": "", "t > $twin.tags.limit": "", "t NOT BETWEEN 2 AND 8": "",
		"t BETWEEN 2 AND 8": "", "t = 20": "", "h > 200": "",
	} {
		got := strings.Join(ForRule(newType(), &alarm.Rule{Name: "r", When: when}), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
}
