package folder

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql/pipelinefile"
)

func TestARefusalByKafkaIsAnErrorForEveryRole(t *testing.T) {
	for message, want := range map[string]int{"only an admin can do this": 0, "lacks the right Write (TOPIC_AUTHORIZATION_FAILED)": 1} {
		f := &Folder{}
		item := &Item{File: &File{Root: &yaml.Node{}, folder: f}, Put: func(context.Context, *Call) error {
			return &client.Error{Status: http.StatusForbidden, Message: message}
		}}
		if err := (&Plan{folder: f}).try(t.Context(), &Step{item: item}); err != nil || len(f.Errors) != want {
			t.Errorf("%s: %v, %v", message, f.Errors, err)
		}
	}
}

func TestARenameIsALossWhicheverQueryHasTheOpenWindows(t *testing.T) {
	daily := resource.Pipeline.Named("daily")
	withField := func(name string) resource.Graph {
		links := []resource.Link{{Ref: resource.Topic.Named(resource.Devices), Field: name}}
		return resource.Graph{resource.Type.Named("meter"): {Provides: links}, daily: {Reads: links}}
	}
	for cost, want := range map[string]string{pipelinefile.Recomputes: "may lack the field used", pipelinefile.Finishes: "still reads the field energy"} {
		s := &Step{Effect: resource.Effect{Ref: daily, Costs: []string{cost}}}
		(&Plan{}).follow(s, withField("energy"), withField("used"))
		if len(s.Losses) != 1 || !strings.Contains(s.Losses[0], want) {
			t.Errorf("if %s, the losses are %q", cost, s.Losses)
		}
	}
}
