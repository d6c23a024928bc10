package group

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

func mustParse(t *testing.T, text string) *Group {
	t.Helper()
	g, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestAConditionReadsOnlyWhatADeviceCannotSet(t *testing.T) {
	for text, want := range map[string]string{
		"":                                   "neither a tag nor the device ID",
		"*":                                  "neither a tag nor the device ID",
		"1 = 1":                              "neither a tag nor the device ID",
		"tags.site =":                        "invalid condition",
		"FROM devices.modules WHERE tags.a":  "selects modules",
		"properties.reported.site = 'milan'": "only tags and deviceId",
		"tags.a = 1 OR modelId = 'x'":        "only tags and deviceId",
		"NOT IS_DEFINED(latest.site)":        "only tags and deviceId",
		"connectionState IN ['Connected']":   "only tags and deviceId",
		strings.Repeat(" ", MaxCondition+1):  "at most 1024",
	} {
		if _, err := Parse(text); !errors.Is(err, device.ErrArgument) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %s", text, err, want)
		}
	}
}

func TestTags(t *testing.T) {
	g := mustParse(t, "tags.site.city = 'milan' AND (tags.lines[0] = 1 OR tags.lines[1] = 1) OR deviceId = 'a'")
	if got := fmt.Sprint(g.Tags()); got != "[[site city] [lines]]" {
		t.Errorf("the group depends on %s", got)
	}
}

func TestAnUndefinedConditionLeavesTheDeviceOut(t *testing.T) {
	for text, want := range map[string]bool{
		"deviceId = 'a'":           true,
		"deviceId = 'b'":           false,
		"tags.site = 'milan'":      false,
		"tags.site != 'rome'":      false,
		"NOT (tags.site = 'rome')": false,
		"deviceId > 3":             false,
	} {
		g := mustParse(t, text)
		if got := g.Contains("a", &device.Twin{}); got != want || g.Contains("a", nil) {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
}

// A query travels to other nodes as text, so the restriction must survive printing.
func TestNoConditionEscapesTheGroup(t *testing.T) {
	g := mustParse(t, "deviceId = 'a' OR deviceId = 'b'")
	for text, want := range map[string]string{
		"SELECT * FROM devices": "ab",
		"SELECT * FROM devices WHERE deviceId = 'b' OR deviceId = 'c'": "b",
		"SELECT * FROM devices WHERE NOT deviceId = 'b'":               "a",
	} {
		q, err := query.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if q, err = g.Restrict(q); err != nil {
			t.Fatal(err)
		}
		if q, err = query.Parse(q.String()); err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, id := range []string{"a", "b", "c"} {
			if q.Match(&query.Twin{Document: &device.Document{Entry: device.Entry{Identity: device.Identity{DeviceID: id}}}}) {
				got += id
			}
		}
		if got != want {
			t.Errorf("%s selects %q, want %q", text, got, want)
		}
	}
	if _, err := g.Restrict(&query.Query{From: query.Modules}); err == nil {
		t.Error("a query of modules was restricted by the tags of the modules")
	}
}
