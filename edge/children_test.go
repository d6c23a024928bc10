package edge_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/edge/edgetest"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/relay"
)

const (
	desiredPatches = "$iothub/twin/PATCH/properties/desired/"
	methodCalls    = "$iothub/methods/POST/#"
	notAuthorized  = 5 // in a CONNACK
)

// site is a gateway whose children the steps of a test connect.
type site struct {
	*edgetest.Rig
	t *testing.T
}

func TestChildrenWithAndWithoutTheHub(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d nodes", nodes), func(t *testing.T) {
			t.Parallel()
			s := site{edgetest.New(t, nodes), t}
			s.Gateway.Config.Edge.KeepAlive = config.Duration(4 * time.Second) // limits the pause before a reconnect, but survives a busy machine
			for _, id := range []string{"online", "offline", "away", "large", "leaves"} {
				s.CreateChild(id)
			}
			s.Hub.Must("PUT", "/devices/gw1/modules/caller", `{"authentication":{"type":"none"}}`)
			s.Hub.Must("PUT", "/devices/online/modules/m", `{}`)
			scope := regexp.MustCompile(`"deviceScope":("[^"]+")`).FindStringSubmatch(s.Hub.Must("GET", "/devices/gw1", ""))[1]
			s.Hub.Must("PUT", "/devices/nested", `{"capabilities":{"iotEdge":true},"parentScopes":[`+scope+`],
				"authentication":{"type":"selfSigned","x509Thumbprint":{"primaryThumbprint":"`+strings.Repeat("AB", 32)+`"}}}`)
			s.Gateway.Start()
			s.awaitScope(1)
			s.online()
			s.refusals()
			s.localWrites()
			s.offline()
		})
	}
}

// metric returns a value of the gateway, given the name and labels that follow gemello_edge_.
func (s site) metric(name string) int {
	m := regexp.MustCompile(`(?m)^gemello_edge_` + regexp.QuoteMeta(name) + ` (\d+)$`).FindStringSubmatch(s.Gateway.Metrics())
	if m == nil {
		s.t.Fatalf("the gateway has no metric %s", name)
	}
	n, _ := strconv.Atoi(m[1])
	return n
}

func (s site) awaitScope(reads int) {
	s.t.Helper()
	hubtest.Eventually(s.t, "a read of the scope", func() bool { return s.metric(`scope_reads_total{result="read"}`) >= reads })
}

func (s site) equal(what, got, want string) {
	s.t.Helper()
	if got != want {
		s.t.Fatalf("%s:\n got %.500s\nwant %.500s", what, got, want)
	}
}

func (s site) report(d *edgetest.Device, patch string, ifVersion, wantVersion int) {
	s.t.Helper()
	if status, version := d.Report(patch, ifVersion); status != http.StatusNoContent || wantVersion > 0 && version != wantVersion {
		s.t.Fatalf("reporting %.100s gave the status %d and the version %d, want the version %d", patch, status, version, wantVersion)
	}
}

// awaitReported waits until a node has the reported properties, given with sorted members.
func (s site) awaitReported(n *edgetest.Node, id, want string) {
	s.t.Helper()
	hubtest.Eventually(s.t, fmt.Sprintf("the reported properties %.200s of %s", want, id), func() bool {
		var twin struct {
			Properties struct{ Reported map[string]any }
		}
		if err := json.Unmarshal([]byte(n.Must("GET", "/twins/"+id, "")), &twin); err != nil {
			s.t.Fatal(err)
		}
		delete(twin.Properties.Reported, "$metadata")
		got, _ := json.Marshal(twin.Properties.Reported)
		return string(got) == want
	})
}

func (s site) setDesired(method, id, desired string) {
	s.t.Helper()
	s.Hub.Must(method, "/twins/"+id, `{"properties":{"desired":`+desired+`}}`)
}

// call runs a request for a method while the device answers it, and returns the response.
func (s site) call(d *edgetest.Device, request func() (int, string)) string {
	s.t.Helper()
	response := make(chan string, 1)
	go func() {
		defer close(response)
		status, body := request()
		response <- fmt.Sprint(status, " ", strings.TrimSpace(body))
	}()
	s.equal("the payload of the call", d.Answer("echo", 203, `"out"`), `"in"`)
	return <-response
}

const (
	echoCall   = `{"methodName":"echo","payload":"in","connectTimeoutInSeconds":30}`
	echoAnswer = `200 {"status":203,"payload":"out"}`
)

// service sends a request to the gateway's service API with a token for a path.
func (s site) service(method, path, tokenPath string) (int, string) {
	return s.Gateway.Do(method, "https://"+s.Gateway.Addr("https")+path, echoCall, "Authorization", s.Token(tokenPath))
}

func (s site) moduleCalls(d *edgetest.Device, target string) {
	s.t.Helper()
	s.equal("a module's call", s.call(d, func() (int, string) {
		return s.service("POST", "/twins/"+target+"/methods", "devices/gw1/modules/caller")
	}), echoAnswer)
}

func (s site) hubCalls(d *edgetest.Device, target string) {
	s.t.Helper()
	s.equal("the hub's call", s.call(d, func() (int, string) { return s.Hub.Admin("POST", "/twins/"+target+"/methods", echoCall) }), echoAnswer)
}

func (s site) online() {
	d := s.Connect(s.t, s.Gateway, "online")
	d.Subscribe(desiredPatches+"#", methodCalls, "devices/online/messages/devicebound/#")
	s.hubCalls(d, "online")
	// The first patch travels alone, because patches are merged until the gateway has read the twin once.
	for _, burst := range [][]int{{0}, {1, 2}} {
		for _, i := range burst {
			s.setDesired("PATCH", "online", fmt.Sprintf(`{"k%d":true}`, i))
		}
		for _, i := range burst {
			s.equal("a patch", d.Receive(desiredPatches).Body, fmt.Sprintf(`{"k%d":true,"$version":%d}`, i, i+2))
		}
	}
	s.setDesired("PUT", "online", `{"only":1}`)
	s.equal("a replacement", d.Receive(desiredPatches).Body, `{"only":1,"$version":5}`)
	s.report(d, `{"a":1}`, 1, 2)
	if status, _ := d.Report(`{"a":2}`, 1); status != http.StatusPreconditionFailed {
		s.t.Errorf("a patch for an old version got the status %d", status)
	}
	s.equal("the twin after a replacement", d.Twin(), `{"desired":{"only":1,"$version":5},"reported":{"a":1,"$version":2}}`)
	s.awaitReported(s.Hub, "online", `{"$version":2,"a":1}`)

	// The rig's key is that of the module's device.
	m := s.Connect(s.t, s.Gateway, "online/m")
	m.Subscribe(methodCalls)
	s.hubCalls(m, "online/modules/m")
	s.moduleCalls(m, "online/modules/m")
	for _, caller := range []string{"devices/online", "devices/online/modules/m", "devices/gw1", "devices/gw1/modules/$edgeAgent"} {
		if status, body := s.service("POST", "/twins/online/methods", caller); status != http.StatusUnauthorized {
			s.t.Errorf("a call by %s: %d %s", caller, status, body)
		}
	}

	// A direct connection to the hub replaces the one through the gateway.
	s.Connect(s.t, s.Hub, "online").Close()
	d.Ended() // the replaced connection
}

func (s site) refused(id, reason string) {
	s.t.Helper()
	hubtest.Eventually(s.t, "the refusal of "+id, func() bool {
		d, code := s.Gateway.Dial(s.t, id, s.Token("devices/"+id))
		d.Close()
		return code == notAuthorized && strings.Contains(s.Gateway.Must("GET", "/refusals?device="+id, ""), reason)
	})
}

func (s site) refusals() {
	s.CreateDevice("stranger")
	s.refused("stranger", "stranger is not a child of gateway gw1")
	asked := s.metric(`identity_lookups_total{result="unknown"}`)
	s.refused("stranger", "--parent gw1")
	if again := s.metric(`identity_lookups_total{result="unknown"}`); again != asked {
		s.t.Errorf("the gateway asked for an unknown child %d more times", again-asked)
	}
	s.refused("gw1", "is the gateway itself")
	if got := s.Gateway.Must("GET", "/devices/nested", ""); !strings.Contains(got, `"type":"none"`) {
		s.t.Errorf("a child that is an edge device has a credential on the gateway: %s", got)
	}

	s.CreateChild("new")
	identity := s.Hub.Must("GET", "/devices/new", "")
	d := s.Connect(s.t, s.Gateway, "new")
	s.Hub.Must("PUT", "/devices/new", strings.Replace(identity, `"enabled"`, `"disabled"`, 1), "If-Match", "*")
	d.Ended() // a disabled child's connection
	s.refused("new", "is disabled")
	s.Hub.Must("PUT", "/devices/new", identity, "If-Match", "*")
	hubtest.Eventually(s.t, "a connection of the enabled child", func() bool {
		var code int
		d, code = s.Gateway.Dial(s.t, "new", s.Token("devices/new"))
		return code == 0
	})
	// The keys change while the gateway has no session for the child, just after it has read another change.
	d.Subscribe(methodCalls)
	s.hubCalls(d, "new")
	read := s.metric(`identity_lookups_total{result="found"}`)
	s.Hub.Must("PUT", "/devices/new", identity, "If-Match", "*")
	hubtest.Eventually(s.t, "a read of the changed identity", func() bool { return s.metric(`identity_lookups_total{result="found"}`) > read })
	s.Hub.Must("PUT", "/devices/new", strings.ReplaceAll(identity, edgetest.Key, "b3RoZXIga2V5IG9mIHRoZSBjaGlsZA=="), "If-Match", "*")
	d.Ended() // a connection with an old key
	s.refused("new", "compare the device's key")
}

func (s site) localWrites() {
	for _, r := range [][3]string{
		{"PUT", "/devices/local", `{}`}, {"DELETE", "/devices/online", ""},
		{"PATCH", "/twins/online", `{"tags":{"a":1}}`}, {"POST", "/devices/online/commands", `{"body":"x"}`},
	} {
		if status, body := s.Gateway.Admin(r[0], r[1], r[2]); status != http.StatusBadRequest || !strings.Contains(body, "send the request to the hub") {
			s.t.Errorf("%s %s on the gateway: %d %s", r[0], r[1], status, body)
		}
	}
	if status, body := s.service("GET", "/twins/online?api-version=2021-04-12", "devices/gw1/modules/caller"); status != http.StatusNotImplemented || !strings.Contains(body, "edge gateway") {
		s.t.Errorf("the service API on the gateway: %d %s", status, body)
	}
	if status, body := s.service("POST", "/devices/online/files?api-version=2021-04-12", "devices/online"); status != http.StatusBadRequest {
		s.t.Errorf("a file upload through the gateway: %d %s", status, body)
	}
}

// bulk returns the members of reported properties that fill more than half of a twin.
func bulk(name string) string {
	long := strconv.Quote(strings.Repeat("x", 4000))
	return fmt.Sprintf(`%q:{"a":%s,"b":%[2]s,"c":%[2]s,"d":%[2]s,"e":%[2]s}`, name, long)
}

func (s site) offline() {
	const commands = "devices/offline/messages/devicebound/"
	s.setDesired("PATCH", "offline", `{"kept":1,"gone":1}`)
	d := s.Connect(s.t, s.Gateway, "offline")
	s.report(d, `{"fan":{"speed":1,"mode":"auto"},"old":1,"net":{"a":1}}`, 0, 2)
	s.awaitReported(s.Hub, "offline", `{"$version":2,"fan":{"mode":"auto","speed":1},"net":{"a":1},"old":1}`)
	hubtest.Eventually(s.t, "the desired properties", func() bool { return strings.Contains(d.Twin(), "kept") })
	s.Link.Set(relay.Cut)
	s.setDesired("PATCH", "offline", `{"gone":null,"added":1}`)
	s.Hub.Must("POST", "/devices/offline/commands", `{"body":"first"}`)
	s.Hub.Must("DELETE", "/devices/leaves", "")
	s.report(d, `{"fan":null,"old":null}`, 0, 3)
	s.report(d, `{"fan":{"speed":2},"net":{"b":2}}`, 0, 4)
	s.report(s.Connect(s.t, s.Gateway, "away"), `{"while":"offline"}`, 0, 2)
	s.report(s.Connect(s.t, s.Gateway, "large"), `{"small":1,`+bulk("through")+`}`, 0, 2)
	direct := s.Connect(s.t, s.Hub, "large")
	s.report(direct, `{`+bulk("direct")+`}`, 0, 2)
	direct.Close()

	s.Gateway.Stop()
	s.Gateway.Start()
	d = s.Connect(s.t, s.Gateway, "offline")
	d.Subscribe(desiredPatches+"#", methodCalls, commands+"#")
	s.equal("the twin after a restart without the hub", d.Twin(),
		`{"desired":{"gone":1,"kept":1,"$version":2},"reported":{"fan":{"speed":2},"net":{"a":1,"b":2},"$version":4}}`)
	s.report(d, `{"net":{"a":null}}`, 4, 5)
	s.moduleCalls(d, "offline")
	leaves := s.Connect(s.t, s.Gateway, "leaves")

	s.Link.Set(relay.Up)
	s.equal("the missed changes", d.Receive(desiredPatches).Body, `{"added":1,"gone":null,"$version":3}`)
	s.awaitReported(s.Hub, "offline", `{"$version":3,"fan":{"speed":2},"net":{"b":2}}`)
	s.awaitReported(s.Gateway, "offline", `{"$version":3,"fan":{"speed":2},"net":{"b":2}}`)
	s.report(d, `{"old":2}`, 5, 4) // names the version that the gateway gave
	s.awaitReported(s.Hub, "away", `{"$version":2,"while":"offline"}`)
	for _, n := range []*edgetest.Node{s.Hub, s.Gateway} {
		s.awaitReported(n, "large", `{"$version":3,`+bulk("direct")+`,"small":1}`)
	}
	leaves.Ended() // a deleted child's connection
	s.awaitScope(1)

	// An outcome that is lost with the link is repeated, and the child does not see the command again.
	first := d.Receive(commands)
	s.equal("the command that waited", first.Body, "first")
	s.Link.Set(relay.Cut)
	d.Ack(first)
	d.Twin()
	s.Hub.Must("POST", "/devices/offline/commands", `{"body":"second"}`)
	s.Link.Set(relay.Up)
	s.equal("the next command", d.Receive(commands).Body, "second")
	s.hubCalls(d, "offline")
	s.awaitScope(2)

	// After a restart the gateway reads the whole scope, and finds nothing to write.
	s.Gateway.Stop()
	s.Gateway.Start()
	s.awaitScope(1)
	if n := s.metric("identity_writes_total"); n != 0 {
		s.t.Errorf("the gateway wrote %d copies that had not changed", n)
	}
}
