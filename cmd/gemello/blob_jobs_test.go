package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/sas"
)

var blobDevices = flag.Int("blob-devices", 9000, "devices that are imported from a blob and exported to one, the node being killed in each")

// blobUser is an application that moves devices through a container on the hub.
type blobUser struct {
	*killedHub
	key  sas.Key
	http *http.Client
}

// connection returns the parts of a connection string.
func (h *killedHub) connection(query string) map[string]string {
	h.t.Helper()
	var answer struct{ ConnectionString string }
	h.must("GET", "/connection-string?"+query, nil, &answer)
	parts := map[string]string{}
	for part := range strings.SplitSeq(answer.ConnectionString, ";") {
		name, value, _ := strings.Cut(part, "=")
		parts[name] = value
	}
	return parts
}

func newBlobUser(h *killedHub) *blobUser {
	h.t.Helper()
	files := h.connection("files=true")
	u := &blobUser{killedHub: h}
	var err error
	if u.key, err = sas.ParseKey(files["AccountName"], files["AccountKey"]); err != nil {
		h.t.Fatal(err)
	}
	info, _ := h.at()
	pem, err := os.ReadFile(info.CA)
	if err != nil {
		h.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: info.Hostnames[0]}}
	h.t.Cleanup(transport.CloseIdleConnections)
	u.http = &http.Client{Transport: transport, Timeout: testWithin}
	r, err := http.NewRequestWithContext(h.t.Context(), http.MethodPut, u.address("/registry?restype=container"), nil)
	if err != nil {
		h.t.Fatal(err)
	}
	r.Header.Set("x-ms-version", "2021-08-06")
	u.key.Sign(r, time.Now())
	u.answer(r, http.StatusCreated, nil)
	return u
}

// address is that of a path on the HTTPS listener, whose port changes with each start.
func (u *blobUser) address(path string) string {
	info, _ := u.at()
	return "https://" + info.Listen["https"][0] + path
}

func (u *blobUser) answer(r *http.Request, status int, out any) {
	u.t.Helper()
	resp, err := u.http.Do(r)
	if err != nil {
		u.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != status {
		u.t.Fatalf("%s %s: %d %s %v", r.Method, r.URL.Path, resp.StatusCode, text, err)
	}
	if out != nil {
		if err := json.Unmarshal(text, out); err != nil {
			u.t.Fatal(err)
		}
	}
}

func (u *blobUser) container() *account.Container {
	at, err := url.Parse(u.address("/registry"))
	if err != nil {
		u.t.Fatal(err)
	}
	return &account.Container{URL: at, Key: &u.key, Client: u.http}
}

func (u *blobUser) blob(name string) string {
	u.t.Helper()
	in, err := u.container().Read(u.t.Context(), name)
	if err != nil {
		u.t.Fatal(err)
	}
	defer in.Close()
	b, err := io.ReadAll(in)
	if err != nil {
		u.t.Fatal(err)
	}
	return string(b)
}

type blobJob struct {
	JobID, Status, FailureReason string
	Progress                     int
}

// service calls the service API as an SDK does.
func (u *blobUser) service(method, path string, body any) (j blobJob) {
	u.t.Helper()
	b, err := json.Marshal(body)
	if err != nil {
		u.t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(u.t.Context(), method, u.address(path+"?api-version=2021-04-12"), bytes.NewReader(b))
	if err != nil {
		u.t.Fatal(err)
	}
	owner := u.connection("policy=iothubowner")
	key, err := credential.ParseKey(owner["SharedAccessKey"])
	if err != nil {
		u.t.Fatal(err)
	}
	r.Header.Set("Authorization", credential.Sign(owner["HostName"], time.Now().Add(time.Hour), key, owner["SharedAccessKeyName"]))
	u.answer(r, http.StatusOK, &j)
	return j
}

// run creates a job, kills the node once the job has got somewhere, and waits for its end.
func (u *blobUser) run(gate *blobGate, job map[string]any, somewhere func(blobJob) bool) time.Duration {
	u.t.Helper()
	gate.closeFor(u)
	sas := gate.URL + "/registry" + u.key.Query(sas.Grant{Container: "registry", Permissions: "rwdl", Expires: time.Now().Add(time.Hour)})
	job["outputBlobContainerUri"] = sas
	if job["type"] == "import" {
		job["inputBlobContainerUri"] = sas
	}
	start := time.Now()
	j := u.service("POST", "/jobs/create", job)
	await := func(what string, holds func(blobJob) bool) {
		u.t.Helper()
		for deadline := time.Now().Add(testWithin + time.Duration(*blobDevices)*10*time.Millisecond); !holds(j); <-time.After(5 * time.Millisecond) {
			if time.Now().After(deadline) {
				u.t.Fatalf("%s: %+v", what, j)
			}
			j = u.service("GET", "/jobs/"+j.JobID, nil)
		}
	}
	await("the job gets somewhere", func(j blobJob) bool { return somewhere(j) && gate.held.Load() })
	u.t.Logf("%s: killed when it is %s, %d %%", job["type"], j.Status, j.Progress)
	if j.Status != "running" {
		u.t.Errorf("the node is killed too late: %+v", j)
	}
	u.kill()
	gate.closed.Store(false)
	u.start()
	j.Status = ""
	await("the job ends", func(j blobJob) bool { return j.Status == "completed" || j.Status == "failed" })
	if j.Status != "completed" {
		u.t.Fatalf("%+v", j)
	}
	return time.Since(start)
}

// TestJobsReachNoOtherServers: a container that the operator has not named is not even asked.
func TestJobsReachNoOtherServers(t *testing.T) {
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.63.0.1:0") // no name of the hub's
	if err != nil {
		t.Skipf("this system has one loopback address: %v", err)
	}
	var connections atomic.Int64
	other := httptest.NewUnstartedServer(http.NotFoundHandler())
	other.Listener.Close()
	other.Listener = listener
	other.Config.ConnState = func(net.Conn, http.ConnState) { connections.Add(1) }
	other.StartTLS()
	defer other.Close()
	u := newBlobUser(startKilledHub(t))
	for _, address := range []string{other.URL + "/registry?sig=secret", strings.Replace(other.URL, "https", "http", 1) + "/registry?sig=secret"} {
		j := u.service("POST", "/jobs/create", map[string]any{"type": "export", "outputBlobContainerUri": address})
		hubtest.Eventually(t, "the job fails", func() bool {
			j = u.service("GET", "/jobs/"+j.JobID, nil)
			return j.Status == "failed"
		})
		if strings.Contains(j.FailureReason, "secret") || strings.HasPrefix(address, "https") && !strings.Contains(j.FailureReason, "files.hosts") {
			t.Errorf("%+v", j)
		}
	}
	if n := connections.Load(); n > 0 {
		t.Errorf("the server was connected to: %d changes of state", n)
	}
}

// exported returns lines by id, but for etags.
func exported(t *testing.T, text string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for line := range strings.Lines(text) {
		var d map[string]any
		if err := json.Unmarshal([]byte(line), &d); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		delete(d, "eTag")
		b, err := json.Marshal(d)
		if err != nil {
			t.Fatal(err)
		}
		id := d["id"].(string)
		if all[id] != "" {
			t.Errorf("%s comes twice", id)
		}
		all[id] = string(b)
	}
	return all
}

func testKey(i int) string {
	return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "the key of device %09d", i))
}

// TestDevicesMoveThroughBlobsWhileTheNodeIsKilled: what is exported is what was imported, keys
// included.
func TestDevicesMoveThroughBlobsWhileTheNodeIsKilled(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	gate := startBlobGate(t)
	one := newBlobUser(startKilledHubWith(t, gate.env))
	var text bytes.Buffer
	for i := range *blobDevices {
		key := testKey(i)
		fmt.Fprintf(&text, `{"id":"device-%06d","authentication":{"symmetricKey":{"primaryKey":%q,"secondaryKey":%q}},"tags":{"n":%d},"properties":{"desired":{"n":%d}}}`+"\r\n",
			i, key, key, i, i)
	}
	if err := one.container().Write(t.Context(), "devices.txt", &text); err != nil {
		t.Fatal(err)
	}
	in := one.run(gate, map[string]any{"type": "import"}, func(j blobJob) bool { return j.Progress >= 40 })
	if refused := one.blob("importErrors.log"); refused != "" {
		t.Fatal(refused)
	}
	out := one.run(gate, map[string]any{"type": "export", "outputBlobName": "exported.txt"}, func(j blobJob) bool { return j.Status == "running" })
	moved := one.blob("exported.txt")
	was := exported(t, moved)
	if len(was) != *blobDevices {
		t.Errorf("%d devices are exported", len(was))
	}
	if d := was["device-000007"]; !strings.Contains(d, testKey(7)) {
		t.Errorf("exported without its key: %s", d)
	}

	two := newBlobUser(startKilledHubWith(t, gate.env))
	if err := two.container().Write(t.Context(), "devices.txt", strings.NewReader(moved)); err != nil {
		t.Fatal(err)
	}
	again := two.run(gate, map[string]any{"type": "import"}, func(j blobJob) bool { return j.Progress >= 40 })
	if refused := two.blob("importErrors.log"); refused != "" {
		t.Fatal(refused)
	}
	two.run(gate, map[string]any{"type": "export"}, func(j blobJob) bool { return j.Status == "running" })
	is := exported(t, two.blob("devices.txt"))
	if !maps.Equal(was, is) {
		different := 0
		for id, d := range was {
			if is[id] == d {
				continue
			}
			if different++; different < 3 {
				t.Errorf("exported %s\nimported %s", d, is[id])
			}
		}
		t.Errorf("%d of %d devices differ, and there are %d", different, len(was), len(is))
	}
	t.Logf("%d devices, with a kill in each: import %v, export %v, import of the export %v", *blobDevices, in, out, again)
}
