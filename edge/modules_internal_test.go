package edge

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/gemello/gemello/hub/config"
)

func TestProcessModulesSeeNoSecretAndNoEngine(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", "xdg")
	c := config.DefaultGateway()
	c.Edge.Connection, c.Edge.Engine, c.Log.AuthFile = "connection", "unix://engine", "users"
	c.Origin = map[string]string{"edge.connection": "edge.yaml:3"}
	got := privatePaths(c, "data")
	for _, want := range []string{"data", "connection", "engine", "users", "edge.yaml", filepath.Join("xdg", "podman", "podman.sock")} {
		if !slices.Contains(got, want) {
			t.Errorf("%s is not among the hidden paths %q", want, got)
		}
	}
}
