package docker

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/internal/allow"
)

func newSpec(name, options string) driver.Spec {
	return driver.Spec{
		Module:         manifest.Module{Name: name, Image: "filter:2", CreateOptions: []byte(options)},
		Env:            []string{"LIMIT=30", "IOTEDGE_MODULEID=" + name},
		WorkloadSocket: "/data/workload/" + name + "/workload.sock", GatewayHostname: "gw1.site", Fingerprint: "1",
	}
}

func hostConfig(members string) string { return `{"HostConfig":{` + members + `}}` }

func start(t *testing.T, d *Driver, spec driver.Spec) driver.Instance {
	t.Helper()
	c, err := d.Start(t.Context(), spec)
	must(t, err)
	return c
}

func TestCreateBody(t *testing.T) {
	e := newMockEngine(t)
	start(t, New(Options{Engine: "unix://" + e.socket, Gateway: "hub/gw1"}), newSpec("m", `{"image":"other","env":["A=1","IOTEDGE_MODULEID=x"],
		"labels":{"a":"b","gemello.gateway":"hub/gw2","io.containers.autoupdate":"registry"},"hostconfig":{"memory":9007199254740993,"ExtraHosts":["db:10.0.0.1","gw1.site:10.0.0.2"]}}`))
	e.with(func() {
		c := e.containers["1"]
		want := `{"Env":["A=1","LIMIT=30","IOTEDGE_MODULEID=m","IOTEDGE_WORKLOADURI=unix:///data/workload/m/workload.sock"],` +
			`"HostConfig":{"Binds":["/data/workload/m:/data/workload/m:ro"],"ExtraHosts":["db:10.0.0.1","gw1.site:host-gateway"],` +
			`"LogConfig":{"Config":{"max-file":"2","max-size":"5m"},"Type":"json-file"},"Memory":9007199254740993,"NetworkMode":"` + testNetwork + `"},"Image":"filter:2",` +
			`"Labels":{"a":"b","gemello.fingerprint":"` + c.Labels[labelFingerprint] + `","gemello.gateway":"hub/gw1","gemello.module":"m",` +
			`"io.containers.autoupdate":"disabled"},"NetworkingConfig":{"EndpointsConfig":{"` + testNetwork + `":{"Aliases":["m"]}}}}`
		if c.body != want {
			t.Errorf("got  %s\nwant %s", c.body, want)
		}
	})
}

func TestGatewayAddress(t *testing.T) {
	const podman = `{"Version":"%s","Components":[{"Name":"Podman Engine"}]}`
	e := newMockEngine(t)
	host, _ := hostAddress()
	for _, c := range []struct{ version, info, listener, network, want string }{
		{`{"Version":"28.2.2"}`, "{}", "0.0.0.0", "", "host-gateway"},
		{fmt.Sprintf(podman, "5.4.2"), "{}", "::", "bridge", "host-gateway"},
		{fmt.Sprintf(podman, "4.3.1"), "{}", "::", "", "10.88.0.1"},
		{fmt.Sprintf(podman, "4.3.1"), "{}", "::", testNetwork, "10.89.0.1"},
		{fmt.Sprintf(podman, "4.3.1"), `{"SecurityOptions":["name=rootless"]}`, "::", "", host},
		{fmt.Sprintf(podman, "4.3.1"), `{"Rootless":true}`, "::", "", host},
		{"", "", "::", "host", "127.0.0.1"},
		{"", "", "10.1.2.3", "host", "10.1.2.3"},
		{"", "", "::", "container:x", ""},
	} {
		e.with(func() { e.version, e.info, e.prefix, e.networkID = c.version, c.info, "", "1" })
		if got, err := New(Options{Engine: e.socket, Gateway: "hub/gw1", Address: netip.MustParseAddr(c.listener)}).gatewayAddress(t.Context(), c.network); got != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestPull(t *testing.T) {
	const account = `{"password":"s3cret??","serveraddress":"reg.test:5000","username":"u"}`
	e := newMockEngine(t)
	d := New(Options{Engine: e.socket})
	for _, c := range []struct {
		image          string
		policy         manifest.PullPolicy
		progress, pull string
		err            string
	}{
		{image: "here:1", pull: "here 1 "},
		{image: "here:1", pull: "here 1 ", progress: `{"error":"unauthorized"}`},
		{image: "here:1", policy: manifest.PullNever},
		{image: "gone:1", policy: manifest.PullNever, err: "imagePullPolicy is never"},
		{image: "library/a", pull: "library/a latest "},
		{image: "reg.test:5000/a/b", pull: "reg.test:5000/a/b latest " + account},
		{image: "other.test/a:1@sha256:0f", pull: "other.test/a sha256:0f "},
		{image: "reg.test:5000/a:2", pull: "reg.test:5000/a 2 " + account, progress: `{"errorDetail":{"message":"denied for\ns3cret??"}}`, err: "a:2: denied for ***"},
		{image: "a:3", pull: "a 3 ", progress: `{"error":"no space left"}`, err: "no space left"},
		{image: "a/../../containers/x", err: "not an image name"},
		{image: "oci:/etc", err: "not an image name"},
	} {
		e.with(func() { e.images, e.pulls, e.progress = []string{"here:1"}, nil, c.progress })
		err := d.Prepare(t.Context(), manifest.Module{Image: c.image, PullPolicy: c.policy}, manifest.Registries{{Address: "reg.test:5000", Username: "u", Password: "s3cret??"}})
		e.with(func() {
			if (err == nil) != (c.err == "") || !strings.Contains(fmt.Sprint(err), c.err) || strings.Join(e.pulls, ";") != c.pull {
				t.Errorf("%+v: pulled %q, error %v", c, e.pulls, err)
			}
		})
	}
}

func TestPullWithAPasswordNamesTheRegistry(t *testing.T) {
	e := newMockEngine(t)
	d := New(Options{Engine: e.socket})
	accounts := manifest.Registries{{Address: "https://index.docker.io/v1/", Username: "u", Password: "p"}}
	for image, want := range map[string]string{
		"app:1":              "docker.io/app 1 {",
		"me/app:1":           "docker.io/me/app 1 {",
		"docker.io/me/app:1": "docker.io/me/app 1 {",
	} {
		e.with(func() { e.pulls = nil })
		must(t, d.Prepare(t.Context(), manifest.Module{Image: image}, accounts))
		e.with(func() {
			if len(e.pulls) != 1 || !strings.HasPrefix(e.pulls[0], want) {
				t.Errorf("%s: pulled %q, want the prefix %q", image, e.pulls, want)
			}
		})
	}
}

func TestRestartKeepsAndChangeReplacesTheContainer(t *testing.T) {
	e := newMockEngine(t)
	d, spec := New(Options{Engine: e.socket, Gateway: "hub/gw1"}), newSpec("m", "{}")
	c := start(t, d, spec)
	must(t, c.Stop(t.Context(), time.Second))
	if exit, err := c.Wait(t.Context()); err != nil || exit != (driver.Exit{Code: 137, Description: "out of memory"}) {
		t.Errorf("exit %+v, %v", exit, err)
	}
	var got driver.Line
	must(t, c.Logs(t.Context(), driver.LogOptions{Tail: 3}, func(l driver.Line) bool { got = l; return true }))
	if got.Text != "tail=3" || got.Time.Year() != 2026 {
		t.Errorf("log line %+v", got)
	}
	start(t, d, spec)
	start(t, d, spec)
	e.want(t, "1 m running")
	spec.Fingerprint = "2"
	start(t, d, spec)
	e.want(t, "2 m running")
	must(t, c.Stop(t.Context(), 0))
	if _, err := c.Wait(t.Context()); err == nil {
		t.Error("waited for a removed container")
	}
	must(t, d.Remove(t.Context(), "m"))
	must(t, d.Remove(t.Context(), "m"))
	e.want(t)
}

func TestRecoverTouchesOnlyThisGatewaysContainers(t *testing.T) {
	e := newMockEngine(t)
	specs := []driver.Spec{newSpec("same", "{}"), newSpec("changed", "{}"), newSpec("forbidden", hostConfig(`"Privileged":true`)), newSpec("dropped", "{}")}
	before := New(Options{Engine: e.socket, Gateway: "hub/gw1", Allow: allow.List{allow.Privileged}})
	for _, spec := range specs {
		start(t, before, spec)
	}
	start(t, New(Options{Engine: e.socket, Gateway: "hub/gw2"}), specs[3])
	e.with(func() { e.containers["6"] = &mockContainer{listed: listed{ID: "6", State: "running"}} })

	specs[1].Fingerprint = "2"
	after := New(Options{Engine: e.socket, Gateway: "hub/gw1"})
	adopted, err := after.Recover(t.Context(), specs[:3])
	if err != nil || len(adopted) != 1 || adopted["same"] == nil {
		t.Errorf("adopted %v, %v", adopted, err)
	}
	e.want(t, "1 same running", "2 changed exited", "3 forbidden exited", "5 dropped running", "6  running")
	if _, err := after.Start(t.Context(), specs[2]); err == nil {
		t.Error("started a container that edge.allow forbids")
	}
}

func TestEachCreationPullsOnceAndARollbackKeepsItsImage(t *testing.T) {
	e := newMockEngine(t)
	e.with(func() { e.images = []string{"filter:2", "sha256:old"} })
	d, first, second := New(Options{Engine: e.socket, Gateway: "hub/gw1"}), newSpec("m", "{}"), newSpec("m", "{}")
	second.Module.Version, second.Fingerprint = "2", "2"
	expect := func(spec driver.Spec, id, image string, pulls int) {
		t.Helper()
		start(t, d, spec)
		e.want(t, id+" m running")
		e.with(func() {
			if body := e.containers[id].body; len(e.pulls) != pulls || !strings.Contains(body, `"Image":"`+image) {
				t.Errorf("container %s after %d pulls: %s", id, len(e.pulls), body)
			}
		})
	}
	expect(first, "1", "filter:2", 1)
	expect(first, "1", "filter:2", 1)
	e.with(func() { e.containers["1"].ImageID = "sha256:old" })
	must(t, d.Prepare(t.Context(), second.Module, nil))
	expect(second, "2", "filter:2", 2)
	expect(first, "3", "sha256:old", 2)
}

func TestCallsFollowTheEnginesAPIVersions(t *testing.T) {
	e := newMockEngine(t)
	d := New(Options{Engine: e.socket})
	for _, c := range []struct{ oldest, newest, want string }{{"1.24", "1.41", "/v1.41"}, {"1.44", "1.60", "/v1.52"}, {"1.55", "1.70", "/v1.55"}} {
		e.with(func() {
			e.version, e.prefix = fmt.Sprintf(`{"MinAPIVersion":%q,"ApiVersion":%q}`, c.oldest, c.newest), c.want
		})
		if _, err := d.list(t.Context(), ""); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestProbe(t *testing.T) {
	e := newMockEngine(t)
	if got, err := Probe(t.Context(), e.socket); err != nil || got != (Engine{e.socket, "Docker", "28.2.2"}) {
		t.Errorf("got %v, %v", got, err)
	}
	absent := e.socket + "2"
	if _, err := Probe(t.Context(), absent); err == nil || !strings.Contains(err.Error(), "edge.engine") {
		t.Errorf("without an engine: %v", err)
	}
	if _, err := New(Options{Engine: absent}).Recover(t.Context(), nil); err != nil {
		t.Errorf("without an engine and without modules: %v", err)
	}
}

func TestReadLog(t *testing.T) {
	const at = "2026-01-02T03:04:05Z "
	long := strings.Repeat("x", 3*maxLineBytes)
	want := []string{"one", long[:maxLineBytes-len(at)], "two"}
	for _, log := range []string{
		at + "one\r\n" + at + long + "\r\n" + at + "two",
		frame(1, at+"o") + frame(1, "") + frame(1, "ne\n") + frame(2, at+long+"\n") + frame(1, at+"two\n"),
	} {
		var got []string
		must(t, readLog(strings.NewReader(log), func(l driver.Line) bool { got = append(got, l.Text); return true }))
		if !slices.Equal(got, want) {
			t.Errorf("got %.20q", got)
		}
	}
}

func FuzzReadLog(f *testing.F) {
	f.Add(frame(1, "2026-01-02T03:04:05Z a\n") + "\x01\x00\x00\x00\xff\xff\xff\xffb")
	f.Fuzz(func(t *testing.T, log string) {
		_ = readLog(strings.NewReader(log), func(l driver.Line) bool {
			if len(l.Text) > maxLineBytes || strings.Contains(l.Text, "\n") {
				t.Errorf("line %q", l.Text)
			}
			return true
		})
	})
}
