package agent

import (
	"strings"
	"testing"
	"time"
)

// The gateway drops the messages of removed modules when it hears that a deployment is applied.
func TestOnlyADeploymentThatSucceedsIsAnnounced(t *testing.T) {
	withSite(t, func(s *site) {
		s.agent.o.Applied = func(modules []string) { s.step("applied %v", modules) }
		s.deploy("one", "a=a:1")
		s.expectSteps("routes default, pull a:1, identities [a], routes one, start a:1, applied [a]")

		s.breaks("b:1", "start")
		s.deploy("two", "b=b:1")
		s.pass(time.Hour)
		if steps := s.takeSteps(); !strings.Contains(steps, "routes two") || strings.Contains(steps, "applied") {
			s.t.Errorf("a deployment that failed has the steps: %s", steps)
		}

		s.deploy("two", "b=b:2")
		if steps := s.takeSteps(); !strings.Contains(steps, "remove a, applied [b]") {
			s.t.Errorf("a deployment that succeeded has the steps: %s", steps)
		}
	})
}
