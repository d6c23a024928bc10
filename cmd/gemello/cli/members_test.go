package cli

import (
	"strings"
	"testing"
)

func TestAPatchNamesWhatATwinDoesNotHave(t *testing.T) {
	for patch, want := range map[string]string{
		`{"tags":{"site":"a"}}`:                               "",
		`{"tags":null}`:                                       "",
		`{"properties":{"desired":{"rate":5}}}`:               "",
		`{"$schema":"x","_note":"x","comment":"x","tags":{}}`: "",
		`{"deviceId":"d1","etag":"AAA=","version":3,"capabilities":{"iotEdge":false},"tags":{},"properties":{"desired":{},"reported":{}}}`: "",
		`{"desired":{"rate":5}}`:         "did you mean properties.desired",
		`{"reported":{"rate":5}}`:        "only the device can change",
		"{\n  \"tgas\": {}\n}":           `line 2, column 3: unknown key "tgas"; did you mean tags?`,
		`{"Tags":{}}`:                    "did you mean tags?",
		`{"properties":{"desird":{}}}`:   `unknown key "properties.desird"; did you mean properties.desired?`,
		`{"tags":{},"colour":"red"}`:     `unknown key "colour"`,
		`{"properties":{"reported":{}}}`: "the patch changes nothing",
		`{}`:                             "",
	} {
		err := CheckTwinPatch("twin patch", []byte(patch))
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", patch, err, want)
		}
	}
}

func TestAConfigurationNamesWhatItDoesNotHave(t *testing.T) {
	for document, want := range map[string]string{
		`{"targetCondition":"*","priority":1,"content":{"deviceContent":{}},"metrics":{"queries":{"mine":"x"}}}`: "",
		`{"TargetCondition":"*","Metrics":{"Queries":{}}}`:                                                       "",
		`{"id":"a","schemaVersion":"1.0","systemMetrics":{"results":{}},"etag":"x","labels":{"anything":"x"}}`:   "",
		`{"targetConditon":"*"}`:                         "did you mean targetCondition?",
		`{"priorty":1}`:                                  "did you mean priority?",
		`{"content":{"devicecontent ":{}}}`:              "did you mean content.deviceContent?",
		`{"content":{"modulContent":{"x":1}}}`:           "did you mean content.moduleContent?",
		`{"metrics":{"querys":{"a":"SELECT deviceId"}}}`: "did you mean metrics.queries?",
		"{\n \"metrics\": {\n  \"querys\": {}}}":         "line 3, column 3",
	} {
		err := CheckConfiguration("configuration create", []byte(document))
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", document, err, want)
		}
	}
}
