package crashes_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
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

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/sas"
)

// blobUser is an application that moves devices through a container on the hub.
type blobUser struct {
	*cmdtest.KilledHub
	key  sas.Key
	http *http.Client
}

// connection returns the parts of a connection string.
func connection(h *cmdtest.KilledHub, query string) map[string]string {
	h.T.Helper()
	var answer struct{ ConnectionString string }
	h.Must("GET", "/connection-string?"+query, nil, &answer)
	parts := map[string]string{}
	for part := range strings.SplitSeq(answer.ConnectionString, ";") {
		name, value, _ := strings.Cut(part, "=")
		parts[name] = value
	}
	return parts
}

func newBlobUser(h *cmdtest.KilledHub) *blobUser {
	h.T.Helper()
	files := connection(h, "files=true")
	u := &blobUser{KilledHub: h}
	var err error
	if u.key, err = sas.ParseKey(files["AccountName"], files["AccountKey"]); err != nil {
		h.T.Fatal(err)
	}
	info, _ := h.At()
	pem, err := os.ReadFile(info.CA)
	if err != nil {
		h.T.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: info.Hostnames[0]}}
	h.T.Cleanup(transport.CloseIdleConnections)
	u.http = &http.Client{Transport: transport, Timeout: cmdtest.Within}
	r, err := http.NewRequestWithContext(h.T.Context(), http.MethodPut, u.address("/registry?restype=container"), nil)
	if err != nil {
		h.T.Fatal(err)
	}
	r.Header.Set("x-ms-version", "2021-08-06")
	u.key.Sign(r, time.Now())
	u.answer(r, http.StatusCreated, nil)
	return u
}

// address is that of a path on the HTTPS listener, whose port changes with each start.
func (u *blobUser) address(path string) string {
	info, _ := u.At()
	return "https://" + info.Listen["https"][0] + path
}

func (u *blobUser) answer(r *http.Request, status int, out any) {
	u.T.Helper()
	resp, err := u.http.Do(r)
	if err != nil {
		u.T.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != status {
		u.T.Fatalf("%s %s: %d %s %v", r.Method, r.URL.Path, resp.StatusCode, text, err)
	}
	if out != nil {
		if err := json.Unmarshal(text, out); err != nil {
			u.T.Fatal(err)
		}
	}
}

func (u *blobUser) container() *account.Container {
	at, err := url.Parse(u.address("/registry"))
	if err != nil {
		u.T.Fatal(err)
	}
	return &account.Container{URL: at, Key: &u.key, Client: u.http}
}

func (u *blobUser) blob(name string) string {
	u.T.Helper()
	in, err := u.container().Read(u.T.Context(), name)
	if err != nil {
		u.T.Fatal(err)
	}
	defer in.Close()
	b, err := io.ReadAll(in)
	if err != nil {
		u.T.Fatal(err)
	}
	return string(b)
}

type blobJob struct {
	JobID, Status, FailureReason string
	Progress                     int
}

// service calls the service API as an SDK does.
func (u *blobUser) service(method, path string, body any) (j blobJob) {
	u.T.Helper()
	b, err := json.Marshal(body)
	if err != nil {
		u.T.Fatal(err)
	}
	r, err := http.NewRequestWithContext(u.T.Context(), method, u.address(path+"?api-version=2021-04-12"), bytes.NewReader(b))
	if err != nil {
		u.T.Fatal(err)
	}
	owner := connection(u.KilledHub, "policy=iothubowner")
	key, err := credential.ParseKey(owner["SharedAccessKey"])
	if err != nil {
		u.T.Fatal(err)
	}
	r.Header.Set("Authorization", credential.Sign(owner["HostName"], time.Now().Add(time.Hour), key, owner["SharedAccessKeyName"]))
	u.answer(r, http.StatusOK, &j)
	return j
}

// run creates a job, kills the node once the job has got somewhere, and waits for its end.
func (u *blobUser) run(gate *blobGate, job map[string]any, somewhere func(blobJob) bool) time.Duration {
	u.T.Helper()
	gate.closeFor(u)
	sas := gate.URL + "/registry" + u.key.Query(sas.Grant{Container: "registry", Permissions: "rwdl", Expires: time.Now().Add(time.Hour)})
	job["outputBlobContainerUri"] = sas
	if job["type"] == "import" {
		job["inputBlobContainerUri"] = sas
	}
	start := time.Now()
	j := u.service("POST", "/jobs/create", job)
	await := func(what string, holds func(blobJob) bool) {
		u.T.Helper()
		for deadline := time.Now().Add(cmdtest.Within + time.Duration(*cmdtest.BlobDevices)*10*time.Millisecond); !holds(j); <-time.After(5 * time.Millisecond) {
			if time.Now().After(deadline) {
				u.T.Fatalf("%s: %+v", what, j)
			}
			j = u.service("GET", "/jobs/"+j.JobID, nil)
		}
	}
	await("the job gets somewhere", func(j blobJob) bool { return somewhere(j) && gate.held.Load() })
	u.T.Logf("%s: killed when it is %s, %d %%", job["type"], j.Status, j.Progress)
	if j.Status != "running" {
		u.T.Errorf("the node is killed too late: %+v", j)
	}
	u.Kill()
	gate.closed.Store(false)
	u.Start()
	j.Status = ""
	await("the job ends", func(j blobJob) bool { return j.Status == "completed" || j.Status == "failed" })
	if j.Status != "completed" {
		u.T.Fatalf("%+v", j)
	}
	return time.Since(start)
}

// TestJobsReachNoOtherServers: a container that the operator has not named is not even asked.
func TestJobsReachNoOtherServers(t *testing.T) {
	t.Parallel()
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
	u := newBlobUser(cmdtest.StartKilledHub(t))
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
	t.Parallel()
	gate := startBlobGate(t)
	one := newBlobUser(cmdtest.StartKilledHubWith(t, gate.env))
	var text bytes.Buffer
	for i := range *cmdtest.BlobDevices {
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
	if len(was) != *cmdtest.BlobDevices {
		t.Errorf("%d devices are exported", len(was))
	}
	if d := was["device-000007"]; !strings.Contains(d, testKey(7)) {
		t.Errorf("exported without its key: %s", d)
	}

	two := newBlobUser(cmdtest.StartKilledHubWith(t, gate.env))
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
	t.Logf("%d devices, with a kill in each: import %v, export %v, import of the export %v", *cmdtest.BlobDevices, in, out, again)
}
