package api

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/apitest"
)

type fakeStatus struct{}

func (fakeStatus) Status(context.Context) (Status, error) {
	return Status{Version: "test", Node: "n1", Hub: "gemello", Started: apitest.Time}, nil
}

// adminBench is an admin handler over the memory hub.
type adminBench struct {
	*bench
	*apitest.AdminClient
	admin     *Admin
	pipelines *apitest.FakePipelines
	topics    *fakeTopics
	logged    bytes.Buffer
}

func newAdminBench(t *testing.T, change ...func(*AdminOptions)) *adminBench {
	t.Helper()
	b := &adminBench{bench: newBench(t), pipelines: &apitest.FakePipelines{}, topics: &fakeTopics{}}
	o := AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost", "127.0.0.1", "::1"}, Hostnames: []string{apitest.Host, "localhost"},
		Hub: b.hub, Policies: b.policies, Sealer: apitest.Sealer(t), Pipelines: b.pipelines, Topics: b.topics, Status: fakeStatus{},
		Now: func() time.Time { return apitest.Time }, Random: new(apitest.Counter),
		Logger: slog.New(slog.NewTextHandler(&b.logged, nil)),
	}
	for _, c := range change {
		c(&o)
	}
	a, err := NewAdmin(o)
	if err != nil {
		t.Fatal(err)
	}
	b.admin, b.AdminClient = a, apitest.NewAdminClient(t, a)
	return b
}

func TestAdminNeedsTheToken(t *testing.T) {
	b := newAdminBench(t)
	for name, value := range map[string]string{
		"none": "", "wrong": "Bearer " + strings.Repeat("x", 32), "prefix": "Bearer " + apitest.Token[:31],
		"longer": "Bearer " + apitest.Token + "x", "basic": "Basic " + apitest.Token, "bare": apitest.Token, "empty": "Bearer ",
	} {
		for _, path := range []string{"/api/v1/devices", "/api/v1/status", "/api/nothing", "/API/v1/devices"} {
			w := b.Call("GET", path, "", "Authorization", value)
			apitest.WantAdminError(t, w, 401, "IotHubUnauthorizedAccess")
			if apitest.Header(w, "WWW-Authenticate") == "" {
				t.Errorf("%s: no WWW-Authenticate", name)
			}
		}
	}
	if w := b.Call("GET", "/api/v1/devices", "", "Authorization", "bearer  "+apitest.Token); w.Code != 200 {
		t.Errorf("lower-case scheme: %d", w.Code)
	}
}

func TestAdminRefusesForeignHosts(t *testing.T) {
	metrics := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "metric 1\n") })
	b := newAdminBench(t, func(o *AdminOptions) { o.Metrics = metrics })
	for host, ok := range map[string]bool{
		"localhost": true, "LOCALHOST:7080": true, "127.0.0.1:1": true, "[::1]:7080": true, "[::1]": true,
		"evil.example.org": false, "localhost.evil.org": false, "": false, "127.0.0.2": false, "localhost:7080@evil.org": false,
	} {
		for _, path := range []string{"/api/v1/devices", "/livez", "/metrics"} {
			w := b.Call("GET", path, "", "Host", host)
			if ok && w.Code != 200 {
				t.Errorf("%s %s: %d", host, path, w.Code)
			}
			if !ok {
				apitest.WantAdminError(t, w, 403, "Forbidden")
			}
		}
	}
}

func TestPartsThatAreMissing(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) {
		o.Hub, o.Pipelines, o.Topics, o.Status = nil, nil, nil, nil
	})
	for _, path := range []string{"devices", "devices/d", "twins/d", "pipelines", "pipelines/p/explain", "topics/t/records", "status", "connection-string?policy=x"} {
		apitest.WantAdminError(t, b.Call("GET", "/api/v1/"+path, ""), 501, "NotImplemented")
	}
	for _, path := range []string{"/api/v1", "/api/v2/devices", "/api/v1/nothing", "/api/v1/devices/d/x", "/console"} {
		apitest.WantAdminError(t, b.Call("GET", path, ""), 404, "NotFound")
	}
	b = newAdminBench(t)
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/devices/d", ""), 405, "MethodNotAllowed")
	if w := b.Call("GET", "/api/v1/status", ""); !strings.Contains(w.Body.String(), `"node":"n1"`) {
		t.Errorf("status: %s", w.Body)
	}
}

func TestOptionsAreChecked(t *testing.T) {
	b := newBench(t)
	good := AdminOptions{Token: apitest.Token, Hosts: []string{"localhost"}}
	for name, spoil := range map[string]func(*AdminOptions){
		"short token":        func(o *AdminOptions) { o.Token = "short" },
		"no hosts":           func(o *AdminOptions) { o.Hosts = nil },
		"hub without sealer": func(o *AdminOptions) { o.Hub = b.hub },
	} {
		o := good
		spoil(&o)
		if _, err := NewAdmin(o); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := NewService(ServiceOptions{}); err == nil {
		t.Error("service without hub: accepted")
	}
	if _, err := NewService(ServiceOptions{Hub: b.hub, Policies: b.policies, Sealer: apitest.Sealer(t)}); err == nil {
		t.Error("service without host name: accepted")
	}
	reg := prometheus.NewRegistry()
	if _, err := NewAdmin(AdminOptions{Token: apitest.Token, Hosts: []string{"localhost"}, Registerer: reg}); err != nil {
		t.Error(err)
	}
	if _, err := NewService(ServiceOptions{Hub: b.hub, Policies: b.policies, Sealer: apitest.Sealer(t), Hostnames: []string{"h"}, Registerer: reg}); err != nil {
		t.Errorf("both surfaces in one registry: %v", err)
	}
}

// withUsers gives a bench a store of users.
func withUsers(m *apitest.MemoryUsers) func(*AdminOptions) {
	return func(o *AdminOptions) { o.Users, o.HubName, o.Random = m, "gemello", nil }
}
