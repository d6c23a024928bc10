package agent

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device/manifest"
)

func TestAWarningIsReportedWhileItsInstanceRuns(t *testing.T) {
	withSite(t, func(s *site) {
		const path = "modules.a.statusDescription"
		s.breaks("a:1", "setup")
		s.deploy("r", "a=a:1")
		if got := s.reported(manifest.AgentID, path); !strings.HasPrefix(got, "warning: the password") || strings.Contains(got, "hunter2") {
			s.t.Errorf("got %q", got)
		}
		s.deploy("r", "a=a:2")
		s.expectReported(manifest.AgentID, path, "running")
	})
}
