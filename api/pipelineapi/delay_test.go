package pipelineapi

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestDelayAndRepairSurviveGetAndPut(t *testing.T) {
	put := func(text string) ([]pipeline.Definition, error) {
		var body pipelineBody
		if err := json.Unmarshal([]byte(text), &body); err != nil {
			t.Fatal(err)
		}
		return definitions([]pipelineBody{body})
	}
	first, err := put(`{"name":"p","query":"q","delay":"1m","repair":"14d"}`)
	if err != nil || first[0].Late != windows.Minute || first[0].OutOfOrder != windows.Minute || first[0].Repair != 14*windows.Day {
		t.Fatalf("got %+v, %v", first, err)
	}
	answer, err := json.Marshal(SpecOf(&first[0]))
	if err != nil {
		t.Fatal(err)
	}
	if second, err := put(string(answer)); err != nil || second[0] != first[0] {
		t.Errorf("%s gives %+v, %v", answer, second, err)
	}
	for _, member := range []string{"late", "outOfOrder", "out_of_order"} {
		if _, err := put(`{"name":"p","query":"q","delay":"1m","` + member + `":"1m"}`); err == nil || !strings.Contains(err.Error(), "either delay or") {
			t.Errorf("delay with %s: %v", member, err)
		}
	}
}
