package ingroup

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
)

func failingView(t *testing.T) *View {
	t.Helper()
	g, err := group.Parse("tags.a = 1")
	if err != nil {
		t.Fatal(err)
	}
	return NewView(g, func(string) (bool, error) { return false, device.ErrUnavailable })
}

func TestAGatewaysClientsAreHidden(t *testing.T) {
	stored := device.Document{Entry: device.Entry{Identity: device.Identity{DeviceID: "gw", ModuleID: HubModule}}, Twin: device.NewTwin()}
	if _, err := stored.Twin.ApplyReported([]byte(`{"clients":{"child":{}},"clientCount":1,"version":"1"}`), time.Unix(1e9, 0)); err != nil {
		t.Fatal(err)
	}
	shown := stored
	if err := failingView(t).HideOthers(&shown); err != nil {
		t.Fatal(err)
	}
	text := string(shown.AppendServiceView(nil))
	if strings.Contains(text, "client") || !strings.Contains(text, `"version":"1"`) || shown.Twin.Version != stored.Twin.Version {
		t.Errorf("the user sees %s", text)
	}
	if !strings.Contains(string(stored.AppendServiceView(nil)), "child") {
		t.Error("the stored twin has lost its clients")
	}
}

func TestAParentThatCannotBeCheckedFailsTheRequest(t *testing.T) {
	const scope = "ms-azure-iot-edge://gw-1"
	q, err := query.Parse("SELECT * FROM devices WHERE deviceScope = '" + scope + "'")
	if err != nil {
		t.Fatal(err)
	}
	v := failingView(t)
	_, queryErr := v.Restrict(q)
	_, rowErr := v.Row(q, []byte(`{"deviceScope":"`+scope+`","version":2}`))
	if identityErr := v.HideParents(&device.Identity{ParentScopes: []string{scope}}); queryErr == nil || rowErr == nil || identityErr == nil {
		t.Errorf("the errors are %v, %v and %v", queryErr, rowErr, identityErr)
	}
}
