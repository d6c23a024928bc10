package nodecmd

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/problems/causes"
)

func TestStatusIsCalmAboutAMissingListenerOnly(t *testing.T) {
	https := api.Component{Name: "https", State: api.Degraded, Cause: "no permission", Impact: "no HTTPS", Next: "allow the port"}
	printed := func(components ...api.Component) string {
		var b strings.Builder
		s := &nodeSummary{Health: nodeHealth{Status: api.Degraded, Components: components}}
		s.Problems = (&causes.Facts{Nodes: []causes.NodeHealth{causes.HealthOf("", components)}}).Problems()
		if err := s.print(&b, time.Time{}); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	got := printed(api.Component{Name: "log", State: api.Available}, https)
	if !strings.HasPrefix(got, "running without https: ") || !strings.Contains(got, "minor  https: The listener is off: no permission.\n          what to do: Allow the port.\n") {
		t.Errorf("without HTTPS:\n%s", got)
	}
	if got := printed(https, api.Component{Name: "clock", State: api.Degraded}); !strings.HasPrefix(got, "degraded: ") {
		t.Errorf("with a second problem:\n%s", got)
	}
}

func TestStatusSaysWhyAHealthyClusterRejectsUploads(t *testing.T) {
	var s nodeSummary
	s.Health.Components = []api.Component{{Name: "uploads", State: api.Available, Cause: "files.dir is not set"}}
	var out strings.Builder
	if s.printNotes(&out); out.String() != "uploads are off: files.dir is not set\n" {
		t.Errorf("status prints %q", &out)
	}
}
