package agent

import (
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

func TestFailedStopIsRepeated(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1")
		s.takeSteps()
		s.breaks("engine", "down")
		s.deploy("one")
		s.pass(20 * time.Second)
		s.breaks("engine", "")
		s.pass(time.Minute)
		s.expectSteps("stop a:1, remove a, keep identities []")
		s.expectOutcome(agentID, 200, "")
	})
}

func TestFailedRemovalIsRepeatedAndBlocksNoDeployment(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1", "b=b:1")
		s.breaks("engine", "down")
		s.deploy("one")
		s.pass(time.Hour)
		s.expectOutcome(agentID, 200, "")
		s.deploy("one", "b=b:1") // a module that has come back must not be removed
		s.expectOutcome(agentID, 200, "")
		s.takeSteps()
		s.breaks("engine", "")
		s.pass(time.Hour)
		s.expectSteps("remove a")
	})
}

func TestNewIdentityIsFollowedAfterAFailedRead(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1")
		s.takeSteps()
		s.change(func() { s.recreated, s.keyErr = "a", device.ErrBusy })
		s.pass(5 * time.Second)
		s.with(func() { s.keyErr = nil })
		s.pass(time.Minute)
		s.expectSteps("stop a:1, start a:1")
	})
}

func TestIdentityThatChangesDuringAStartIsFollowed(t *testing.T) {
	withSite(t, func(s *site) {
		s.breaks("a:1", "slow")
		s.deploy("one", "a=a:1")
		s.takeSteps()
		s.change(func() { s.recreated = "a" })
		s.pass(time.Minute)
		s.expectSteps("stop a:1, start a:1")
	})
}

func TestBusyGatewayFailsNoDeployment(t *testing.T) {
	withSite(t, func(s *site) {
		s.with(func() { s.keyErr = device.ErrBusy })
		s.deploy("one", "a=a:1")
		s.pass(time.Minute)
		s.with(func() { s.keyErr = nil })
		s.pass(time.Minute)
		s.expectOutcome(agentID, 200, "")
		s.expectReported(agentID, "modules.a.runtimeStatus", "running")
	})
}
