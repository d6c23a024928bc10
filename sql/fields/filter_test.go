package fields

import (
	"slices"
	"strings"
	"testing"
)

func TestUnknownInFilter(t *testing.T) {
	paths := [][]string{{"Temperature"}, {"gps"}, {"gps", "lat"}}
	for condition, want := range map[string][]string{
		"temperature > 1 AND gps.lat > 2 AND deviceId = 'd'": nil,
		"temprature > 1 AND temprature < 9":                  {"3 recent records of alarms has the field temprature"},
		"lat > 1":                                            {"did you mean gps.lat?"},
		"lat >":                                              nil,
	} {
		if got := UnknownInFilter(condition, "alarms", 3, paths); !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("%s: got %q, want %q", condition, got, want)
		}
	}
	if got := UnknownInFilter("x = 1", "alarms", 0, nil); got != nil {
		t.Errorf("an empty topic gives %q", got)
	}
}
