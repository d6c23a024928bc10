package advice

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/devicetypes/definition"
)

func plugType() *definition.Type {
	return &definition.Type{Name: "plug", Devices: "tags.model = 'plug'", Fields: []definition.Field{
		{Name: "power", Kind: definition.Boolean}, {Name: "mode", Kind: definition.Text}, {Name: "watts", Kind: definition.Number},
		{Name: "starts", Kind: definition.Integer}, {Name: "place", Kind: definition.Point},
	}}
}

func TestAConditionThatDoesNotFitItsFieldsGetsAdvice(t *testing.T) {
	t.Parallel()
	for condition, want := range map[string]string{
		"POWER = 'OFF'":                     "compares POWER with 'OFF' in --when, but the type plug declares power as boolean, so the result is always NULL; write false for 'OFF'",
		"'on' <> payload.power":             "write true for 'on'",
		"watts > 1 AND power IN ('yes')":    "compare power with true or false",
		"power LIKE 'ON%'":                  "the pattern never matches; write true",
		"power = 255":                       "never equal",
		"mode":                              "uses mode as a condition",
		"NOT mode":                          "write a comparison such as mode = 'open'",
		"power OR mode":                     "uses mode as a condition",
		"mode = 3":                          "write '3' in quotes",
		"mode BETWEEN -1 AND 5":             "compares mode with -1",
		"mode = true":                       "unless the text is true, false, 1 or 0",
		"watts = 'high'":                    "compare watts with a number",
		"watts NOT BETWEEN 1 AND '5 kW'":    "with '5 kW'",
		"starts IN (1, 'none')":             "declares starts as integer",
		"watts LIKE 'err%'":                 "never matches",
		"CASE power WHEN 'ON' THEN 1 END>0": "write true for 'ON'",
		"CASE WHEN mode THEN 1 END = 1":     "uses mode as a condition",
		"place = '45.4,9.1'":                "ST_DISTANCE",
	} {
		if got := ForRule(plugType(), &alarm.Rule{Name: "r", When: condition}); len(got) == 0 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want %q", condition, got, want)
		}
	}
	got := ForRule(plugType(), &alarm.Rule{Name: "r", When: "power", Clear: "power = 'OFF'"})
	if len(got) != 1 || !strings.Contains(got[0], "in --clear") {
		t.Errorf("a wrong --clear: %q", got)
	}
}

func TestAConditionThatWorksGetsNoAdvice(t *testing.T) {
	t.Parallel()
	for _, condition := range []string{
		"power", "NOT power", "power = false", "power = 1", "power = 'true'", "power <> '0'", "power IS NULL", "power IS TRUE", "power LIKE 't%'",
		"mode = 'eco'", "mode IN ('a', 'b')", "mode LIKE 'e%'", "mode > '3'", "mode IS NOT NULL", "LEN(mode) > 3", "TRY_CAST(mode AS float) > 3",
		"watts", "watts > '5.5'", "watts = true", "watts > $twin.tags.limit", "watts > starts", "watts LIKE '1%'", "starts & 4", "watts = NULL",
		"CAST(watts AS nvarchar(max)) = 'x'", "place IS NULL", "place.type = 'Point'", "other = 'OFF'", "$twin.tags.power = 'OFF'",
	} {
		r := &alarm.Rule{Name: "r", When: condition}
		if got := ForRule(plugType(), r); compile(r, condition) == nil || got != nil {
			t.Errorf("%s does not compile, or gets the advice %q", condition, got)
		}
	}
}

func TestATypeThatARuleCannotSelectGivesNoAdvice(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		ofType, ofRule string
		warns          bool
	}{
		{"tags.model = 'plug'", "tags.model = 'tasmota'", false},
		{"tags.model = 'plug'", "tags.site = 'rome' AND tags.model IN ['a', 'b']", false},
		{"tags.model = 'plug' OR tags.model = 'relay'", "tags.model = 'plug2'", false},
		{"tags.version >= 2", "tags.version < 2", false},
		{"STARTSWITH(deviceId, 'plug-')", "deviceId = 'fan-1'", false},
		{"STARTSWITH(deviceId, 'plug-')", "deviceId = 'plug-1'", true},
		{"deviceId IN ['a', 'b']", "deviceId = 'b'", true},
		{"deviceId = 'a'", "tags.model = 'plug'", true},
		{"tags.version >= 2", "tags.version <= 2", true},
		{"tags.model = 'plug'", "tags.model = 'plug'", true},
		{"tags.model = 'plug'", "tags.site = 'rome'", true},
		{"tags.model = 'plug'", "tags.model = 'a' OR tags.site = 'rome'", true},
		{"tags.model = 'plug'", "NOT tags.model = 'a'", true},
	} {
		plug := plugType()
		plug.Devices = c.ofType
		if got := ForRule(plug, &alarm.Rule{Name: "r", When: "power = 'OFF'", Devices: c.ofRule}); (got != nil) != c.warns {
			t.Errorf("the type selects %s, and the rule %s: got %q", c.ofType, c.ofRule, got)
		}
	}
}
