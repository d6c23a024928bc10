package settings

import (
	"testing"

	"github.com/gemello/gemello/device/resource"
)

func TestTheStoredOriginFollowsEachChange(t *testing.T) {
	ref := resource.Alarm.Named("hot")
	first, second := &resource.Resource{Ref: ref}, &resource.Resource{Ref: ref}
	values := map[string][]byte{}
	for i, step := range []struct {
		folder    string
		old, next *resource.Resource
		want      string
	}{
		{"", nil, first, ""},
		{"plant", first, first, `{"version":1,"folder":"plant"}`},
		{"", first, second, `{"version":1,"folder":"plant","edited":true}`},
		{"lab", second, first, `{"version":1,"folder":"lab"}`},
		{"lab", first, nil, ""},
	} {
		_, entries, err := Admit(resource.WithRequest(t.Context(), &resource.Request{Folder: step.folder}), values, step.old, step.next)
		for _, e := range entries {
			values[e.Key] = e.Value
		}
		if got := string(values["origin/alarm/hot"]); err != nil || got != step.want {
			t.Errorf("step %d: %s, %v; want %s", i, got, err, step.want)
		}
	}
}
