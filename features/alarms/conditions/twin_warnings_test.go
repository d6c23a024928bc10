package conditions

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
)

func TestWarningsAboutTwins(t *testing.T) {
	var fleet []*device.Document
	for _, patch := range []string{`{"tags":{"site":"milan"}}`, `{"properties":{"desired":{"limit":30}}}`} {
		doc := &device.Document{Twin: device.NewTwin()}
		if _, err := doc.Twin.Apply(&device.TwinChange{Body: []byte(patch)}, time.Unix(0, 0)); err != nil {
			t.Fatal(err)
		}
		fleet = append(fleet, doc)
	}
	for _, c := range []struct {
		rule alarm.Rule
		want string
	}{
		{alarm.Rule{When: "t > 1"}, ""},
		{alarm.Rule{When: "t > $twin.properties.desired.limit", Devices: "tags.site = 'milan'"}, ""},
		{alarm.Rule{When: "t > $twin.tags.limit", Clear: "t < $twin.tags.limit"}, "when: no device's twin has tags.limit (2 checked)"},
		{alarm.Rule{Silent: "1m", Devices: "tags.site = 'Milan'"}, "devices: the condition selects no device (2 checked)"},
	} {
		got := TwinWarnings(c.rule, slices.Values(fleet))
		if len(got) != min(len(c.want), 1) || !strings.HasPrefix(strings.Join(got, ""), c.want) {
			t.Errorf("%+v: warnings %q, want %q", c.rule, got, c.want)
		}
		if got := TwinWarnings(c.rule, slices.Values(fleet[:0])); got != nil {
			t.Errorf("%+v: a hub without devices gets %q", c.rule, got)
		}
	}
}
