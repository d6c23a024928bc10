package agent

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/manifest"
)

const agentID, hubID = manifest.AgentID, manifest.HubID

func TestFirstDeploymentIsAppliedAndReported(t *testing.T) {
	withSite(t, func(s *site) {
		s.expectOutcome(agentID, 417, "no deployment")
		s.expectOutcome(hubID, 417, "no deployment")
		s.expectSteps("routes default")

		s.deploy("one", "b=b:1", "a=a:1")
		s.expectSteps("pull b:1, pull a:1, identities [a b], routes one, start b:1, start a:1")
		s.expectOutcome(agentID, 200, "")
		s.expectOutcome(hubID, 200, "")
		s.expectReported(agentID, "systemModules.edgeAgent.runtimeStatus", "running", "systemModules.edgeHub.runtimeStatus", "running",
			"systemModules.edgeAgent.settings.image", "agent:1", "systemModules.edgeHub.settings.image", "hub:1",
			"modules.a.runtimeStatus", "running", "modules.a.settings.image", "a:1", "version.version", "1.2.3", "schemaVersion", "1.1")
		want := "TOKEN=t0ps3cret IOTEDGE_APIVERSION=2019-01-30 IOTEDGE_AUTHSCHEME=sasToken IOTEDGE_DEVICEID=gw IOTEDGE_GATEWAYHOSTNAME=gw.site " +
			"IOTEDGE_IOTHUBHOSTNAME=hub.example IOTEDGE_MODULEGENERATIONID=42 IOTEDGE_MODULEID=a IOTEDGE_WORKLOADURI=unix:///run/a.sock"
		if got := strings.Join(s.instance("a").spec.Env, " "); got != want {
			s.t.Errorf("variables:\n got %s\nwant %s", got, want)
		}
		file, err := os.ReadFile(s.file)
		if all := s.reported(agentID, "") + string(file) + fmt.Sprint(s.agent.Status()); err != nil || strings.Contains(all, "hunter2") || strings.Contains(all, "t0ps3cret") {
			s.t.Errorf("a secret is exposed (%v): %q", err, all)
		}

		before := s.patchCount(agentID) + s.patchCount(hubID)
		s.pass(time.Hour)
		if s.patchCount(agentID)+s.patchCount(hubID) != before {
			s.t.Error("an idle gateway has reported something")
		}

		s.deploy("one", "b=b:1", "c=c:1")
		s.expectSteps("pull c:1, identities [c], stop a:1, start c:1, remove a, keep identities [b c]")
		s.expectReported(agentID, "modules.a", "<nil>", "modules.c.runtimeStatus", "running")

		s.change(func() { s.recreated = "c" })
		s.pass(time.Second)
		s.expectSteps("stop c:1, start c:1")
	})
}

func TestFailedDeploymentChangesNothing(t *testing.T) {
	for _, c := range []struct {
		name, agent, hub string
		code             int
		text             string
	}{
		{"unreadable module", `{"schemaVersion":"1.1","modules":{"x":{"type":"docker"}}}`, hubDoc("two"), 400, `module "x": settings.image`},
		{"other schema", `{"schemaVersion":"2.0"}`, hubDoc("two"), 412, "schemaVersion"},
		{"unreadable route", agentDoc("a=a:2"), `{"schemaVersion":"1.1","routes":{"r":"TO nowhere"}}`, 400, `route "r"`},
		{"bad condition", agentDoc("a=a:2"), hubDoc("bad"), 400, `route "bad"`},
		{"no driver", `{"schemaVersion":"1.1","modules":{"x":{"type":"process"}}}`, hubDoc("two"), 500, `module "x": this gateway cannot run`},
		{"not allowed", agentDoc("a=a:2", "x=root"), hubDoc("two"), 500, `module "x": privileged mode needs edge.allow`},
		{"no image", agentDoc("a=a:2", "x=missing"), hubDoc("two"), 500, `module "x": the registry refuses u:***`},
	} {
		t.Run(c.name, func(t *testing.T) {
			withSite(t, func(s *site) {
				s.breaks("root", "check")
				s.breaks("missing", "pull")
				s.deploy("one", "a=a:1")
				s.takeSteps()
				s.setDesired(hubID, c.hub)
				s.setDesired(agentID, c.agent)
				s.pass(time.Minute)
				check := func(want string) {
					steps := slices.DeleteFunc(strings.Split(s.takeSteps(), ", "), func(step string) bool { return strings.HasPrefix(step, "pull") })
					if got := strings.Join(steps, ", "); got != want {
						s.t.Fatalf("steps: got %q, want %q", got, want)
					}
					s.expectOutcome(agentID, c.code, c.text)
					s.expectOutcome(hubID, c.code, c.text)
					s.expectReported(agentID, "modules.a.runtimeStatus", "running", "modules.a.settings.image", "a:1")
				}
				check("")

				s.stop()
				s.change(func() { s.offline, s.routes = true, "" })
				s.start()
				check("stop a:1, routes one, start a:1")
			})
		})
	}
}

func TestHalfADeploymentWaitsForTheOtherHalf(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1")
		s.takeSteps()
		s.change(func() { s.ahead[agentID] = 1 })
		s.setDesired(hubID, hubDoc("two"))
		s.pass(time.Minute)
		s.change(func() { s.offline = true })
		s.stop()
		s.start()
		s.pass(time.Hour)
		s.expectSteps("stop a:1, start a:1")

		s.change(func() { s.offline = false })
		s.setDesired(agentID, agentDoc("a=a:2"))
		s.pass(2 * time.Second)
		s.expectSteps("pull a:2, routes two, stop a:1, start a:2")

		s.setDesired(hubID, hubDoc("three")) // this time the routes are all that changes
		s.pass(2 * time.Second)
		s.expectSteps("routes three")

		s.setDesired(agentID, "{}")
		s.pass(2 * time.Second)
		s.expectSteps("")
		s.expectOutcome(agentID, 417, "no deployment")
		s.expectOutcome(hubID, 200, "")
	})
}

func TestPullIsRetriedAndCanBeSuperseded(t *testing.T) {
	withSite(t, func(s *site) {
		s.breaks("a:1", "pull")
		s.deploy("one", "a=a:1")
		s.pass(time.Hour)
		s.expectOutcome(agentID, 500, "refuses")
		s.breaks("a:1", "")
		s.pass(6 * time.Minute)
		s.expectOutcome(agentID, 200, "")

		s.takeSteps()
		s.breaks("a:2", "hang")
		s.deploy("two", "a=a:2")
		s.instance("a").exit(1) // the restart does not wait for the pull
		s.pass(time.Minute)
		s.setDesired(hubID, hubDoc("three"))
		s.pass(0) // the agent sees the first twin before the hub has written the second
		s.setDesired(agentID, agentDoc("a=a:3"))
		s.pass(1500 * time.Millisecond)
		s.expectSteps("pull a:2, start a:1, pull a:3, routes three, stop a:1, start a:3")
	})
}

func TestModuleThatCannotStartRollsTheDeploymentBack(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "keep=keep:1", "a=a:1")
		s.takeSteps()
		s.breaks("x:1", "start")
		s.deploy("two", "keep=keep:1", "x=x:1")
		attempt := "routes two, stop a:1, start x:1, routes one, start a:1, remove x"
		s.expectSteps("pull x:1, identities [x], " + attempt)
		s.expectOutcome(agentID, 500, `module "x": cannot start: the port is taken`)
		s.pass(time.Hour)
		s.expectSteps("pull x:1, " + attempt + ", pull x:1, " + attempt)
		s.expectOutcome(agentID, 500, "gave up")
		s.expectReported(agentID, "modules.a.runtimeStatus", "running", "modules.x", "<nil>")

		s.deploy("one", "keep=keep:1", "a=a:1")
		s.expectSteps("keep identities [keep a]")
	})
}

func TestNextDeploymentFinishesAnInterruptedPruning(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1", "b=b:1")
		s.takeSteps()
		s.breaks("identities", "hang")
		s.deploy("one", "a=a:1")
		s.expectSteps("stop b:1, remove b")

		s.breaks("identities", "")
		s.setDesired(hubID, hubDoc("two"))
		s.pass(2 * time.Second)
		s.expectSteps("routes two, keep identities [a]")
	})
}

func TestRestartAdoptsModulesAndChecksThemAgain(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1", "b=b:1", "c=c:1")
		s.stop()
		s.takeSteps()
		s.breaks("a:1", "survive")
		s.breaks("b:1", "check")
		s.change(func() { s.offline = true })
		s.start()
		s.expectSteps("start c:1")
		s.expectOutcome(agentID, 500, "edge.allow")
		s.expectReported(agentID, "modules.a.runtimeStatus", "running", "modules.b.runtimeStatus", "backoff")
	})
}

func TestCrashLoopHarmsNoOtherModuleAndIsReportedRarely(t *testing.T) {
	withSite(t, func(s *site) {
		modules := []string{"good=good"}
		for i := range 5 {
			modules = append(modules, fmt.Sprintf("bad%d=bad", i))
		}
		s.breaks("bad", "run")
		s.deploy("one", modules...)
		s.pass(time.Hour)
		s.expectOutcome(agentID, 200, "")
		s.expectReported(agentID, "modules.good.restartCount", "0", "modules.good.runtimeStatus", "running",
			"modules.bad0.runtimeStatus", "backoff", "modules.bad0.exitCode", "3", "modules.bad0.restartCount", "19")
		if n := s.patchCount(agentID); n > 30 {
			s.t.Errorf("%d reports in an hour", n)
		}
	})
}

func TestReportsFitTheTwinAndAreLimitedInRate(t *testing.T) {
	withSite(t, func(s *site) {
		for round := range int64(300) {
			connections := []Connection{{ID: "gw/filter", Connected: true}, {ID: "a.b$c%", LastDisconnected: time.Now()}}
			for i := range 600 * (round / 299) {
				connections = append(connections, Connection{ID: fmt.Sprint("sensor.", i), Connected: true, LastConnected: time.Now(), LastDisconnected: time.Now()})
			}
			s.change(func() {
				s.connections, s.store = connections, Store{Messages: round, Dropped: map[string]int64{"expired": 7}}
			})
			s.pass(time.Second)
			if round == 100 {
				s.expectReported(hubID, "clients.a%2Eb%24c%25.status", "Disconnected")
			}
		}
		s.pass(reportEvery + sampleAfter)
		s.expectReported(hubID, "clients.gw/filter.status", "Connected", "clients.sensor%2E0.status", "Connected", "clients.a%2Eb%24c%25", "<nil>",
			"clientCount.known", "602", "clientCount.connected", "601", "storeAndForward.backlog.messages", "299", "storeAndForward.dropped.expired", "7")
		if n := s.patchCount(hubID); n > reportBurst+32 {
			s.t.Errorf("%d reports in five minutes", n)
		}

		var modules []string
		for i := range manifest.MaxModules {
			modules = append(modules, fmt.Sprintf("%s%d=%s", strings.Repeat("m", 120), i, strings.Repeat("i", 420)))
		}
		s.deploy("one", modules...)
		s.expectOutcome(agentID, 200, "")
		s.expectOutcome(hubID, 200, "")
	})
}

func TestDeploymentFileFormat(t *testing.T) {
	withSite(t, func(s *site) {
		docs := documents{Agent: []byte(`{"schemaVersion":"1.1","note":"a<b"}`), Hub: []byte(hubDoc("r"))}
		if err := save(s.file, s.sealer, docs); err != nil {
			s.t.Fatal(err)
		}
		file, _ := os.ReadFile(s.file)
		plain, err := s.sealer.Open(file[1:], "edge/deployment")
		want := `{"edgeAgent":{"schemaVersion":"1.1","note":"a<b"},"edgeHub":{"schemaVersion":"1.1","routes":{"r":"FROM /messages/* INTO $upstream"}}}`
		if err != nil || file[0] != 1 || string(plain) != want {
			s.t.Fatalf("version %d, content %s, %v", file[0], plain, err)
		}
		if d, err := load(s.file, s.sealer); err != nil || !d.equal(docs) {
			s.t.Fatalf("loaded %+v, %v", d, err)
		}

		// After damage to the file, the twins bring the deployment back.
		s.deploy("one", "a=a:1")
		s.stop()
		s.takeSteps()
		if err := os.WriteFile(s.file, bytes.Repeat([]byte{1}, 100), 0o600); err != nil {
			s.t.Fatal(err)
		}
		s.start()
		s.expectSteps("pull a:1, start a:1")
	})
}
