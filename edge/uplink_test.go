package edge_test

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/edge/edgetest"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
)

// uplinkRig drives uplink clients against a hub, without a gateway around them.
type uplinkRig struct {
	*edgetest.Rig
	t *testing.T
}

const otherUplinkKey = "ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA="

func (r uplinkRig) in(t *testing.T) uplinkRig { return uplinkRig{r.Rig, t} }

func (r uplinkRig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// edge creates an edge device, and returns the JSON member that makes a device its child.
func (r uplinkRig) edge(id string, members ...string) (parent string) {
	var created struct{ DeviceScope string }
	r.must(json.Unmarshal([]byte(r.CreateDevice(id, append(members, `"capabilities":{"iotEdge":true}`)...)), &created))
	return fmt.Sprintf(`"parentScopes":[%q]`, created.DeviceScope)
}

func (r uplinkRig) module(deviceID, id, key string) {
	r.Hub.Must("PUT", "/devices/"+deviceID+"/modules/"+id,
		fmt.Sprintf(`{"deviceId":%q,"moduleId":%q,"authentication":{"type":"sas","symmetricKey":{"primaryKey":%q,"secondaryKey":%[3]q}}}`, deviceID, id, key))
}

// change replaces the JSON members of a device.
func (r uplinkRig) change(id, members string) {
	var identity map[string]any
	r.must(json.Unmarshal([]byte(r.Hub.Must("GET", "/devices/"+id, "")), &identity))
	r.must(json.Unmarshal([]byte("{"+members+"}"), &identity))
	body, err := json.Marshal(identity)
	r.must(err)
	r.Hub.Must("PUT", "/devices/"+id, string(body), "If-Match", "*")
}

func (r uplinkRig) options(id string) uplink.Options {
	c, err := credential.ParseConnectionString("HostName=" + r.Link.Addr() + ";DeviceId=" + id + ";SharedAccessKey=" + edgetest.Key)
	r.must(err)
	return uplink.Options{Connection: c, RootCAs: r.Hub.TLS.RootCAs, MinBackoff: 20 * time.Millisecond, MaxBackoff: 200 * time.Millisecond,
		Proxy: func(*http.Request) (*url.URL, error) { return nil, nil }}
}

// run runs a client until the test ends.
func (r uplinkRig) run(o uplink.Options) *uplink.Client {
	c := uplink.New(o)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	r.t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			r.t.Error(err)
		}
	})
	return c
}

// context returns a context that lasts for all steps of a test.
func (r uplinkRig) context() context.Context {
	ctx, cancel := context.WithTimeout(r.t.Context(), 3*hubtest.Patience)
	r.t.Cleanup(cancel)
	return ctx
}

func (r uplinkRig) await(c *uplink.Client) *uplink.Conn {
	r.t.Helper()
	conn, err := c.Await(r.context())
	if err != nil {
		r.t.Fatalf("no connection: %+v", c.Status())
	}
	return conn
}

// open opens a session. It tries again while the hub is unavailable.
func (r uplinkRig) open(c *uplink.Client, ref string, o uplink.SessionOptions) (s *uplink.Session, err error) {
	hubtest.Eventually(r.t, "an answer for "+ref, func() bool {
		s, err = r.await(c).Open(r.context(), device.ParseRef(ref), o)
		return !errors.Is(err, device.ErrUnavailable) && !errors.Is(err, device.ErrBusy)
	})
	return s, err
}

func (r uplinkRig) session(c *uplink.Client, ref string) *uplink.Session {
	r.t.Helper()
	s, err := r.open(c, ref, uplink.SessionOptions{})
	r.must(err)
	return s
}

func (r uplinkRig) wantState(id, state string) {
	r.t.Helper()
	hubtest.Eventually(r.t, id+" is "+state, func() bool {
		return strings.Contains(r.Hub.Must("GET", "/devices/"+id, ""), `"connectionState":"`+state+`"`)
	})
}

func (r uplinkRig) wantCause(c *uplink.Client, cause uplink.Cause) {
	r.t.Helper()
	hubtest.Eventually(r.t, "the cause "+string(cause), func() bool { s := c.Status(); return s.Cause == cause && s.Remedy != "" })
}

func fromUplink[T any](r uplinkRig, from <-chan T) (v T) {
	r.t.Helper()
	select {
	case v = <-from:
	case <-r.context().Done():
		r.t.Fatal("nothing arrived on the channel")
	}
	return v
}

func TestUplink(t *testing.T) {
	t.Parallel()
	r := uplinkRig{edgetest.New(t, 1), t}
	for name, test := range map[string]func(uplinkRig){
		"carries twins, methods and commands": uplinkCarriesASession,
		"acts only for its scope":             uplinkActsOnlyForItsScope,
		"reads a large scope in pages":        uplinkReadsPages,
		"carries hundreds of children":        uplinkCarriesManyChildren,
		"opens only its own passwords":        uplinkOpensOnlyItsOwnPasswords,
		"reports why it cannot connect":       uplinkReportsCauses,
		"works behind a proxy in 1970":        uplinkBehindAProxyIn1970,
		"connects during a sign-in":           uplinkConnectsDuringASignIn,
		"fails to check a refusal":            uplinkFailsToCheckARefusal,
		"hides a failure from limited users":  uplinkFailureIsHiddenFromLimitedUsers,
		"is disabled with its children":       uplinkIsDisabledWithChildren,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(r.in(t))
		})
	}
}

func uplinkCarriesASession(r uplinkRig) {
	t, ctx := r.t, r.context()
	const child = "it's+a%41#child"
	path := "/" + url.PathEscape(child)
	r.CreateDevice(child, r.edge("carrier"))
	c := r.run(r.options("carrier"))
	patches := make(chan string, 1)
	s, err := r.open(c, child, uplink.SessionOptions{ModelID: "dtmi:a;1", Desired: func(v int64, p []byte) { patches <- fmt.Sprint(v, string(p)) }})
	r.must(err)
	r.wantState("carrier", "Connected")
	r.wantState(path[1:], "Connected")

	r.Hub.Must("PATCH", "/twins"+path, `{"properties":{"desired":{"a":1}}}`)
	if got := fromUplink(r, patches); got != `2{"a":1,"$version":2}` {
		t.Errorf("the patch is %s", got)
	}
	if v, err := s.PatchReported(ctx, []byte(`{"b":2}`), 0); v != 2 || err != nil {
		t.Errorf("reported: %d, %v", v, err)
	}
	for patch, want := range map[string]error{`{"b":3}`: ingest.ErrPrecondition, `{"` + strings.Repeat("x", 2<<20) + `":1}`: ingest.ErrTooLarge} {
		if _, err := s.PatchReported(ctx, []byte(patch), 1); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	if twin, err := s.Twin(ctx); string(twin) != `{"desired":{"a":1,"$version":2},"reported":{"b":2,"$version":2}}` {
		t.Errorf("the twin is %s, %v", twin, err)
	}
	if twin := r.Hub.Must("GET", "/twins"+path, ""); !strings.Contains(twin, "dtmi:a;1") {
		t.Errorf("no model in %s", twin)
	}

	r.must(s.ServeMethods(ctx, func(m *uplink.Method) {
		if err := m.Answer(ctx, 201, fmt.Appendf(nil, `{%q:%s}`, m.Name, m.Payload)); err != nil {
			t.Error(err)
		}
	}))
	for range 20 { // more than the link's credit
		if got := r.Hub.Must("POST", "/twins"+path+"/methods", `{"methodName":"echo","payload":7,"connectTimeoutInSeconds":30}`); got != `{"status":201,"payload":{"echo":7}}` {
			t.Fatalf("the method returned %s", got)
		}
	}
	r.must(s.ServeMethods(ctx, nil))

	commands := make(chan *uplink.Command, 4)
	r.must(s.ReceiveCommands(ctx, func(c *uplink.Command) { commands <- c }))
	r.Hub.Must("POST", "/devices"+path+"/commands", `{"body":"on","messageId":"m1","properties":{"a b":"c"}}`)
	for i, outcome := range []device.Outcome{device.OutcomeAbandon, device.OutcomeComplete} {
		command := fromUplink(r, commands)
		if string(command.Body) != "on" || command.Deliveries != i+1 || !strings.Contains(command.Bag, "%24.mid=m1") || !strings.Contains(command.Bag, "a%20b=c") {
			t.Errorf("the command is %+v", command)
		}
		r.must(command.Settle(ctx, outcome))
	}
	hubtest.Eventually(t, "an empty queue", func() bool {
		return strings.Contains(r.Hub.Must("GET", "/devices"+path, ""), `"cloudToDeviceMessageCount":0`)
	})

	s.Close()
	r.wantState(path[1:], "Disconnected")
	if status := c.Status(); !status.Connected || status.Sessions != 0 || !errors.Is(s.Err(), ingest.ErrClosed) {
		t.Errorf("after Close: %+v, %v", status, s.Err())
	}
}

func uplinkActsOnlyForItsScope(r uplinkRig) {
	t, ctx := r.t, r.context()
	parent := r.edge("top")
	r.CreateDevice("kid", parent)
	r.module("kid", "m", edgetest.Key)
	r.CreateDevice("off", parent, `"status":"disabled"`)
	r.CreateDevice("grandchild", r.edge("nested", parent))
	r.module("nested", "$edgeHub", edgetest.Key)
	r.CreateDevice("foreign", r.edge("neighbor"))
	r.CreateDevice("orphan")
	c := r.run(r.options("top"))

	made, err := c.EnsureModules(ctx, []string{"filter", "old"})
	if err != nil || len(made) != 2 || made[0].Auth.Type != device.AuthNone || made[0].GenerationID == "" {
		t.Fatalf("EnsureModules: %+v, %v", made, err)
	}
	r.must(c.PruneModules(ctx, []string{"filter"}))

	scope, err := c.Scope(ctx, "")
	r.must(err)
	var listed []string
	for _, id := range scope.Identities {
		listed = append(listed, fmt.Sprint(id.Ref(), " ", id.Status, " ", id.Keys.Primary.Reveal() == edgetest.Key, " ", len(id.Twin) > 0))
	}
	slices.Sort(listed)
	if want := []string{"kid enabled true true", "kid/m enabled true true", "nested enabled false true", "off disabled true true", "top enabled false true",
		"top/$edgeAgent enabled false true", "top/$edgeHub enabled false true", "top/filter enabled false true"}; !slices.Equal(listed, want) {
		t.Errorf("the scope is %q", listed)
	}

	for _, ref := range []string{"kid", "kid/m", "top/filter", "top/$edgeAgent", "top/$edgeHub"} {
		r.session(c, ref)
		if id, err := c.Identity(ctx, device.ParseRef(ref)); err != nil || id.Ref().String() != ref {
			t.Errorf("Identity(%s): %v", ref, err)
		}
	}
	for _, ref := range []string{"off", "nested", "nested/$edgeHub", "grandchild", "foreign", "neighbor", "neighbor/$edgeAgent", "orphan", "missing", "top/old"} {
		if _, err := r.open(c, ref, uplink.SessionOptions{}); !errors.Is(err, ingest.ErrUnauthorized) {
			t.Errorf("Open(%s): %v", ref, err)
		}
		hubtest.Eventually(t, "the listed refusal of "+ref, func() bool { return strings.Contains(r.Hub.Must("GET", "/refusals", ""), `"`+ref+`"`) })
		id, err := c.Identity(ctx, device.ParseRef(ref))
		if visible := ref == "off" || ref == "nested"; visible != (err == nil) || !visible && !errors.Is(err, device.ErrNotFound) || ref == "nested" && !id.Keys.Primary.IsZero() {
			t.Errorf("Identity(%s): %+v, %v", ref, id, err)
		}
	}

	// The routes as the specification has them, with each kind of token.
	r.module("top", "$edgeHub", otherUplinkKey)
	other, err := credential.ParseKey(otherUplinkKey)
	r.must(err)
	const scopeOfTop, list = "top/modules/$edgeHub/devicesAndModulesInTargetDeviceScope", `{"pageSize":100,"continuationLink":null,"authChain":"top"}`
	for _, call := range []struct {
		method, path, token, body string
		want                      int
	}{
		{"POST", scopeOfTop, r.Token("devices/top"), list, 200},
		{"POST", scopeOfTop, r.Token("devices/top/modules/$edgeHub"), list, 200},
		{"POST", scopeOfTop, credential.Sign("127.0.0.1/devices/top/modules/$edgeHub", time.Now().Add(time.Hour), other, ""), list, 200},
		{"POST", scopeOfTop, r.Token("devices/top/modules/filter"), list, 401},
		{"POST", scopeOfTop, r.Token("devices/kid"), list, 401},
		{"POST", scopeOfTop, "", list, 401},
		{"POST", scopeOfTop, r.Token("devices/top"), `{"authChain":"nested;top"}`, 403},
		{"POST", scopeOfTop, r.Token("devices/top"), `{"continuationLink":"x"}`, 400},
		{"POST", scopeOfTop, r.Token("devices/top"), `{`, 400},
		{"POST", "kid/modules/$edgeHub/devicesAndModulesInTargetDeviceScope", r.Token("devices/kid"), `{}`, 403},
		{"GET", "kid/messages/deviceBound", r.Token("devices/top"), "", 204},
		{"GET", "foreign/messages/deviceBound", r.Token("devices/top"), "", 401},
		{"POST", "kid/messages/events", r.Token("devices/top"), "{}", 401},
		{"POST", "kid/messages/events", r.Token("devices/kid/modules/$edgeHub"), "{}", 401},
		{"GET", "top/gemelloFiles/" + strings.Repeat("0", 64), r.Token("devices/top"), "", 404},
	} {
		target := "https://" + r.Hub.Addr("https") + "/devices/" + call.path + "?api-version=2020-06-30-preview"
		if status, answer := r.Hub.Do(call.method, target, call.body, "Authorization", call.token); status != call.want {
			t.Errorf("%s %s %s: %d %s", call.method, call.path, call.body, status, answer)
		}
	}
}

func uplinkReadsPages(r uplinkRig) {
	if testing.Short() {
		r.t.Skip("slow: runs in make test-all")
	}
	t, ctx := r.t, r.context()
	const children = 40 // whose twins fill more than one page
	parent, text := r.edge("pager"), strings.Repeat("x", 3900)
	var creating sync.WaitGroup
	for i := range children {
		creating.Go(func() {
			r.CreateDevice(fmt.Sprint("page", i), parent)
			r.Hub.Must("PATCH", fmt.Sprint("/twins/page", i), fmt.Sprintf(`{"properties":{"desired":{"a":%q,"b":%[1]q,"c":%[1]q,"d":%[1]q,"e":%[1]q,"f":%[1]q,"g":%[1]q,"h":%[1]q}}}`, text))
		})
	}
	creating.Wait()
	c := uplink.New(r.options("pager"))
	scope, err := c.Scope(ctx, "")
	r.must(err)
	distinct := map[device.Ref]bool{}
	for _, id := range scope.Identities {
		distinct[id.Ref()] = true
	}
	if len(scope.Identities) != children+3 || len(distinct) != children+3 {
		t.Errorf("read %d identities, of which %d are distinct", len(scope.Identities), len(distinct))
	}
	if received := c.Status().BytesReceived; received > 64<<10 {
		t.Errorf("the scope took %d bytes, so it was not compressed", received)
	}
	if again, err := c.Scope(ctx, scope.Version); err != nil || !again.Unchanged || len(again.Identities) > 0 {
		t.Errorf("the second read: %+v, %v", again, err)
	}
	r.Hub.Must("PATCH", "/twins/page7", `{"properties":{"desired":{"a":1}}}`)
	if again, err := c.Scope(ctx, scope.Version); err != nil || again.Unchanged {
		t.Errorf("the read after a change: %v", err)
	}

	var page struct {
		Devices          []struct{ DeviceID string }
		ContinuationLink *string
	}
	devices := 0
	for more := true; more; more = page.ContinuationLink != nil {
		body, err := json.Marshal(map[string]any{"pageSize": 7, "continuationLink": page.ContinuationLink})
		r.must(err)
		_, answer := r.Hub.Do("POST", "https://"+r.Hub.Addr("https")+"/devices/pager/modules/%24edgeHub/devicesAndModulesInTargetDeviceScope", string(body), "Authorization", r.Token("devices/pager"))
		r.must(json.Unmarshal([]byte(answer), &page))
		if devices += len(page.Devices); len(page.Devices) > 7 || devices > children+1 {
			t.Fatalf("a page has %d devices, and all pages %d", len(page.Devices), devices)
		}
	}
	if devices != children+1 {
		t.Errorf("the pages have %d devices", devices)
	}
}

func uplinkCarriesManyChildren(r uplinkRig) {
	if testing.Short() {
		r.t.Skip("slow: runs in make test-all")
	}
	const workers, each = 20, 13 // together they attach more than 1,024 links
	ctx, parent := r.context(), r.edge("crowded")
	conn := r.await(r.run(r.options("crowded")))
	var all sync.WaitGroup
	for w := range workers {
		all.Go(func() {
			for i := range each {
				id := fmt.Sprint("crowd", w, "-", i)
				r.CreateDevice(id, parent)
				// A refusal must not disturb the others, although the library reuses the link's handle at once.
				if _, err := conn.Open(ctx, device.Ref{Device: "not-" + id}, uplink.SessionOptions{}); !errors.Is(err, ingest.ErrUnauthorized) {
					r.t.Error(err)
					return
				}
				s, err := conn.Open(ctx, device.Ref{Device: id}, uplink.SessionOptions{})
				if err == nil {
					err = errors.Join(s.ServeMethods(ctx, func(*uplink.Method) {}), s.ReceiveCommands(ctx, func(*uplink.Command) {}))
				}
				if err != nil {
					r.t.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	r.must(conn.Err())
}

// Viewers can read a sealed password. A gateway must not be able to have the hub decrypt one.
func uplinkOpensOnlyItsOwnPasswords(r uplinkRig) {
	const twin = "/twins/owner/modules/$edgeAgent"
	ctx := r.context()
	withPassword := func(password string) string {
		return fmt.Sprintf(`{"runtime":{"settings":{"registryCredentials":{"r":{"address":"r.example","password":%q}}}}}`, password)
	}
	r.edge("owner")
	r.edge("curious")
	r.Hub.Must("PATCH", twin, `{"properties":{"desired":`+withPassword("hunter2")+`}}`)
	sealed := regexp.MustCompile(`sealed:v1:[^"]+`).FindString(r.Hub.Must("GET", twin, ""))
	for gateway, want := range map[string]int{"owner": 1, "curious": 0} {
		c := r.run(r.options(gateway))
		s := r.session(c, gateway+"/$edgeAgent")
		_, err := s.PatchReported(ctx, []byte(withPassword(sealed)), 0)
		r.must(err)
		overAMQP, err := s.Twin(ctx)
		r.must(err)
		id, err := c.Identity(ctx, device.Ref{Device: gateway, Module: "$edgeAgent"})
		r.must(err)
		for _, got := range []string{string(overAMQP), string(id.Twin)} {
			if strings.Count(got, "hunter2") != want || !strings.Contains(got, sealed) {
				r.t.Errorf("%s has read %s", gateway, got)
			}
		}
	}

	// A new password belongs to the address that the twin has, and is not opened for another address.
	r.edge("moved")
	c := r.run(r.options("moved"))
	s := r.session(c, "moved/$edgeAgent")
	for i, members := range []string{`"address":"r.example"`, `"password":"hunter2"`, `"address":"other.example"`} {
		r.Hub.Must("PATCH", "/twins/moved/modules/$edgeAgent", `{"properties":{"desired":{"runtime":{"settings":{"registryCredentials":{"r":{`+members+`}}}}}}}`)
		got, err := s.Twin(ctx)
		if r.must(err); strings.Contains(string(got), "hunter2") != (i == 1) {
			r.t.Errorf("after %s, the gateway has read %s", members, got)
		}
	}
}

func uplinkReportsCauses(r uplinkRig) {
	r.CreateDevice("plain")
	if err := uplink.New(r.options("plain")).Run(r.context()); !errors.Is(err, uplink.ErrNotEdge) || !strings.Contains(err.Error(), "--edge") {
		r.t.Errorf("Run returned %v", err)
	}
	r.edge("causes")
	for cause, change := range map[uplink.Cause]func(*uplink.Options){
		uplink.CauseRefused:     func(o *uplink.Options) { o.Connection.DeviceID = "unknown" },
		uplink.CauseCertificate: func(o *uplink.Options) { o.RootCAs = x509.NewCertPool() },
		uplink.CauseClock:       func(o *uplink.Options) { o.Now = func() time.Time { return time.Now().AddDate(50, 0, 0) } },
		uplink.CauseUnreachable: func(o *uplink.Options) {
			o.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF }
		},
	} {
		o := r.options("causes")
		o.MinBackoff, o.MaxBackoff = time.Second, time.Second
		change(&o)
		r.wantCause(r.run(o), cause)
	}

	// The certificate is trusted, but it is not for this name.
	o := r.options("causes")
	o.Connection.HostName = "other.invalid"
	o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != "other.invalid:443" {
			r.t.Errorf("dialed %s", address)
		}
		return new(net.Dialer).DialContext(ctx, network, r.Link.Addr())
	}
	r.wantCause(r.run(o), uplink.CauseCertificate)
}

func uplinkBehindAProxyIn1970(r uplinkRig) {
	t := r.t
	var open atomic.Bool
	var tunnels atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if !open.Load() || request.Method != http.MethodConnect || request.Host != r.Link.Addr() {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		hub, err := net.Dial("tcp", r.Link.Addr())
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer hub.Close()
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer client.Close()
		tunnels.Add(1)
		io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(hub, client); hub.Close() }()
		_, _ = io.Copy(client, hub)
	}))
	t.Cleanup(proxy.Close)
	r.CreateDevice("remote", r.edge("proxied"))
	o := r.options("proxied")
	o.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(proxy.URL) }
	o.Now = func() time.Time { return time.Unix(60, 0) }
	c := r.run(o)
	r.wantCause(c, uplink.CauseProxy)
	open.Store(true)
	r.session(c, "remote")
	if s := c.Status(); tunnels.Load() == 0 || !strings.Contains(s.ClockWarning, "1970") || s.ClockOffset > -time.Hour {
		t.Errorf("%d tunnels, and the status %+v", tunnels.Load(), s)
	}
	// An HTTPS request learns the time from its own refusal.
	_, err := uplink.New(o).Identity(r.context(), device.Ref{Device: "remote"})
	r.must(err)
}

func uplinkIsDisabledWithChildren(r uplinkRig) {
	parent := r.edge("stolen")
	r.CreateDevice("victim1", parent)
	r.CreateDevice("victim2", parent)
	r.CreateDevice("bystander", r.edge("safe"))
	c := r.run(r.options("stolen"))
	s := r.session(c, "victim1")
	for range 2 {
		if got := r.Hub.Must("POST", "/devices/stolen/disable-gateway", ""); got != `{"deviceId":"stolen","children":2}` {
			r.t.Errorf("the answer is %s", got)
		}
	}
	fromUplink(r, s.Done())
	r.wantCause(c, uplink.CauseRefused)
	for id, status := range map[string]string{"stolen": "disabled", "victim1": "disabled", "victim2": "disabled", "safe": "enabled", "bystander": "enabled"} {
		if got := r.Hub.Must("GET", "/devices/"+id, ""); !strings.Contains(got, `"status":"`+status) || !strings.Contains(got, edgetest.Key) {
			r.t.Errorf("%s is not %s with its keys: %s", id, status, got)
		}
	}
	for id, want := range map[string]int{"bystander": 400, "missing": 404} {
		if status, answer := r.Hub.Admin("POST", "/devices/"+id+"/disable-gateway", ""); status != want {
			r.t.Errorf("%s: %d %s", id, status, answer)
		}
	}
}
