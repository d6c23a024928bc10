package pipelineapi

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestCostlyPipelinesAreRefusedWhenTheyAreSubmitted(t *testing.T) {
	for want, members := range map[string]string{
		"Unicode classes": `"query":"SELECT REGEXMATCH(s, '` + strings.Repeat(`\\pZ`, 1200) + `') AS m FROM devices"`,
		"nested":          `"query":"SELECT * FROM devices","format":"protobuf","proto":"option (a)=` + strings.Repeat("{a", 200) + `"`,
	} {
		var bodies []pipelineBody
		if err := rest.DecodeJSON([]byte(`[{"name":"p",`+members+`}]`), &bodies); err != nil {
			t.Fatal(err)
		}
		if _, err := definitions(bodies); !errors.Is(err, pipeline.ErrDefinition) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
