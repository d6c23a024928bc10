package pipelineadmin

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestAGatewayRefusesEvenAShortRepair(t *testing.T) {
	defs := []pipeline.Definition{{Name: "p", Repair: 10 * windows.Minute}}
	_, err := Pipelines{Gateway: true}.Apply(t.Context(), defs, pipelineapi.ApplyOptions{}, device.Audit{})
	if !errors.Is(err, pipeline.ErrDefinition) || !strings.Contains(err.Error(), "edge gateway") {
		t.Errorf("got the error %v", err)
	}
}
