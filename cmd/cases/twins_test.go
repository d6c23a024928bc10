package cases

import (
	"strings"
	"testing"
)

func TestWrongTwinsAreRefusedWithTheirLine(t *testing.T) {
	const head = "query: SELECT $twin.tags.site FROM devices\ninputs: [{deviceId: a}]\nexpect: []\n"
	for twins, want := range map[string]string{
		"":                                         "the test case has no twins",
		"twins: missing.jsonl":                     "missing.jsonl",
		"twins: [{tags: {site: x}}]":               "line 4: the twin has no deviceId",
		"twins: [{deviceId: a, tags: 5}]":          "line 4: the hub would not accept the twin of a",
		"twins: [{deviceId: a, tags: {a.b: 1}}]":   "contains the character '.'",
		"twins: [{deviceId: a, validFrom: soon}]":  `validFrom "soon" is not a time`,
		"twins:\n- {deviceId: a}\n- {deviceId: a}": "line 6: a already has a twin",
	} {
		list, err := parseYAML("case.yaml", []byte(head+twins), nil)
		if err == nil {
			err = list[0].Run(Options{}).Err
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", twins, err, want)
		}
	}
}

func TestTheFirmwareExamplePasses(t *testing.T) {
	const file = "../../examples/queries/firmware/decode.case.yaml"
	text, err := readFile(file)
	if err != nil {
		t.Fatal(err)
	}
	list, err := parseYAML(file, text, nil)
	if err != nil {
		t.Fatal(err)
	}
	if o := list[0].Run(Options{}); !o.Passed() {
		t.Errorf("%v, %+v", o.Err, o.Differences)
	}
}
