package manifest

import "testing"

func TestAnOutputNameMayContainSlashes(t *testing.T) {
	r, err := ParseRoute("FROM /messages/modules/m/outputs/line/1 INTO $upstream")
	if err != nil || !r.Source.Matches("m", "line/1") || r.Source.Matches("m", "line") {
		t.Errorf("got %+v, %v", r.Source, err)
	}
}
