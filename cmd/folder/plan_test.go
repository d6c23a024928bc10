package folder

import (
	"context"
	"net/http"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/api/client"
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
