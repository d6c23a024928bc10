package cmdtest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/datadir"
)

const Token = "0123456789abcdefghij"

// FakeAdmin answers as the admin API does and notes what it was asked.
type FakeAdmin struct {
	*httptest.Server
	Data string // a data directory whose run.json leads here

	Mu      sync.Mutex // guards the rest
	Devices map[string]json.RawMessage
	Calls   []string // "METHOD path?query body"
	Headers []http.Header
}

// AnswerVersion makes a test's server pass a command's check of the version. It reports whether the request
// is that check, and needs no further answer.
func AnswerVersion(w http.ResponseWriter, r *http.Request) bool {
	w.Header().Set(client.HeaderLevel, "8")
	return strings.HasSuffix(r.URL.Path, "/version/dismissal")
}

func NewFakeAdmin(t *testing.T) *FakeAdmin {
	t.Helper()
	f := &FakeAdmin{Devices: make(map[string]json.RawMessage), Data: t.TempDir()}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/connection-string", func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		if p := q.Get("policy"); p == "nobody" {
			refuse(w, 404, "PolicyNotFound", "no policy nobody;\nthere are iothubowner and service")
			return
		}
		fmt.Fprintf(w, `{"connectionString":"HostName=localhost;policy=%s;device=%s;module=%s"}`, q.Get("policy"), q.Get("device"), q.Get("module"))
	})
	mux.HandleFunc("GET /api/v1/devices", f.listDevices)
	mux.HandleFunc("GET /api/v1/devices/{id}", func(w http.ResponseWriter, r *http.Request) {
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if d, ok := f.Devices[r.PathValue("id")]; ok {
			w.Write(d)
			return
		}
		refuse(w, 404, "DeviceNotFound", "no device "+r.PathValue("id"))
	})
	mux.HandleFunc("PUT /api/v1/devices/{id}", f.putDevice)
	mux.HandleFunc("DELETE /api/v1/devices/{id}", func(w http.ResponseWriter, r *http.Request) {
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if _, ok := f.Devices[r.PathValue("id")]; !ok {
			refuse(w, 404, "DeviceNotFound", "no device "+r.PathValue("id"))
			return
		}
		delete(f.Devices, r.PathValue("id"))
		w.WriteHeader(http.StatusNoContent)
	})
	mux.HandleFunc("/api/v1/twins/{id}", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"deviceId":%q,"version":7,"big":12345678901234567890}`, r.PathValue("id"))
	})
	mux.HandleFunc("POST /api/v1/twins/{id}/methods", func(w http.ResponseWriter, r *http.Request) {
		status, ok := strings.CutPrefix(r.PathValue("id"), "d")
		if !ok {
			refuse(w, 404, "DeviceNotOnline", "the device is not online")
			return
		}
		fmt.Fprintf(w, `{"status":%s,"payload":{"ok":true}}`, status)
	})
	mux.HandleFunc("GET /api/v1/pipelines", func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, `{"pipelines":[{"name":"temperature","state":"suspended","cause":"topic\ngone","source":"devices","into":["a","b"],"partitions":[{"lag":2,"watermark":"2026-01-02T03:04:06Z"},{"lag":3,"watermark":"2026-01-02T03:04:05Z"}]},{"name":"split","state":"running","source":"plain","into":["c"],"remarks":["5 records have no key"]}]}`)
	})
	mux.HandleFunc("PUT /api/v1/pipelines/{name}", func(w http.ResponseWriter, r *http.Request) {
		if r.PathValue("name") == "split" {
			io.WriteString(w, `{"remarks":["5 records have no key"]}`)
			return
		}
		io.WriteString(w, `{}`)
	})
	mux.HandleFunc("DELETE /api/v1/pipelines/{name}", func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(http.StatusNoContent) })
	mux.HandleFunc("GET /api/v1/pipelines/{name}/{what}", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"text":"%s of %s\nin two lines\n","detail":{"n":1}}`, r.PathValue("what"), r.PathValue("name"))
	})
	mux.HandleFunc("GET /api/v1/topics", func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, `{"topics":[{"topic":"gemello.events","partitions":8,"records":0,"writers":["hub"]},`+
			`{"topic":"temperature","partitions":2,"records":1042,"bytes":81234,"newest":"2026-01-02T03:04:05Z","writers":["pipeline a","pipeline b"]}]}`)
	})
	mux.HandleFunc("GET /api/v1/topics/{topic}/records", func(w http.ResponseWriter, r *http.Request) {
		if r.PathValue("topic") == "none" {
			refuse(w, 404, "TopicNotFound", "no topic none")
			return
		}
		for i := range 3 {
			fmt.Fprintf(w, `{"topic":%q,"offset":%d}`+"\n\n", r.PathValue("topic"), i)
		}
	})
	f.fleet(mux)
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+Token {
			refuse(w, 401, "Unauthorized", "wrong token")
			return
		}
		if AnswerVersion(w, r) {
			return
		}

		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		call := r.Method + " " + r.URL.EscapedPath()
		if r.URL.RawQuery != "" {
			call += "?" + r.URL.RawQuery
		}
		f.Mu.Lock()
		f.Calls = append(f.Calls, strings.TrimSpace(call+" "+string(body)))
		f.Headers = append(f.Headers, r.Header.Clone())
		f.Mu.Unlock()
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(f.Close)
	d := &datadir.Dir{Path: f.Data}
	token := d.Join(datadir.TokenFile)
	if err := os.WriteFile(token, []byte(Token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := d.WriteRunInfo(&datadir.RunInfo{PID: 4711, Admin: f.URL, TokenFile: token}); err != nil {
		t.Fatal(err)
	}
	return f
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	b, _ := json.Marshal(map[string]any{"error": map[string]string{"code": code, "message": message}})
	w.Write(b)
}

func (f *FakeAdmin) listDevices(w http.ResponseWriter, r *http.Request) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	ids := make([]string, 0, len(f.Devices))
	for id := range f.Devices {
		if id > r.URL.Query().Get("after") {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	const page = 2
	out := struct {
		Devices []json.RawMessage `json:"devices"`
		Next    string            `json:"next,omitempty"`
	}{Devices: []json.RawMessage{}}
	for _, id := range ids[:min(page, len(ids))] {
		out.Devices = append(out.Devices, f.Devices[id])
	}
	if len(ids) > page {
		out.Next = ids[page-1]
	}
	_ = json.NewEncoder(w).Encode(out)
}

func (f *FakeAdmin) putDevice(w http.ResponseWriter, r *http.Request) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	id := r.PathValue("id")
	_, exists := f.Devices[id]
	switch {
	case r.Header.Get("If-None-Match") == "*" && exists:
		refuse(w, 409, "DeviceAlreadyExists", id+" exists")
		return
	case r.Header.Get("If-Match") != "" && !exists:
		refuse(w, 404, "DeviceNotFound", "no device "+id)
		return
	}
	var d map[string]any
	if err := json.NewDecoder(r.Body).Decode(&d); err != nil || d["deviceId"] != id {
		refuse(w, 400, "ArgumentInvalid", "body and path differ")
		return
	}
	d["generationId"], d["etag"], d["connectionState"] = "g1", "e1", "Disconnected"
	f.Devices[id], _ = json.Marshal(d)
	w.Write(f.Devices[id])
}

// Run calls the program against this node.
func (f *FakeAdmin) Run(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return Shell{Stdin: stdin}.Run(t, append(args, "--data", f.Data)...)
}

func (f *FakeAdmin) Called(t *testing.T, call string) http.Header {
	t.Helper()
	f.Mu.Lock()
	defer f.Mu.Unlock()
	i := slices.Index(f.Calls, call)
	if i < 0 {
		t.Errorf("no call %q among %q", call, f.Calls)
		return nil
	}
	return f.Headers[i]
}

const FakeConfiguration = `{"id":"cfg1","schemaVersion":"1.0","labels":{"owner":"ops"},"content":{"deviceContent":{"properties.desired":{"rate":5}}},` +
	`"targetCondition":"tags.site='a'","createdTimeUtc":"2026-01-02T03:04:05Z","lastUpdatedTimeUtc":"2026-01-02T03:04:06Z","priority":10,` +
	`"systemMetrics":{"results":{"appliedCount":2,"targetedCount":3},"queries":{}},` +
	`"metrics":{"results":{"slow":1},"queries":{"slow":"SELECT deviceId FROM devices"}},"etag":"MQ=="}`

const fakeJob = `{"jobId":"j1","type":"scheduleUpdateTwin","status":"completed","queryCondition":"*","createdTime":"2026-01-02T03:04:05Z",` +
	`"deviceJobStatistics":{"deviceCount":3,"failedCount":1,"succeededCount":2,"runningCount":0,"pendingCount":0}}`

// fleet answers requests on configurations and jobs.
func (f *FakeAdmin) fleet(mux *http.ServeMux) {
	say := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, text) }
	}
	known := func(id string, serve http.HandlerFunc) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.PathValue("id") != id {
				refuse(w, 404, "NotThere", "no "+r.PathValue("id"))
				return
			}
			serve(w, r)
		}
	}
	mux.HandleFunc("GET /api/v1/configurations", say("["+FakeConfiguration+"]"))
	mux.HandleFunc("GET /api/v1/configurations/{id}", known("cfg1", say(FakeConfiguration)))
	mux.HandleFunc("PUT /api/v1/configurations/{id}", say(FakeConfiguration))
	mux.HandleFunc("DELETE /api/v1/configurations/{id}", known("cfg1", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	mux.HandleFunc("POST /api/v1/configurations/testQueries", func(w http.ResponseWriter, r *http.Request) {
		text := new(strings.Builder)
		_ = r.Write(text)
		if strings.Contains(text.String(), "bad") {
			fmt.Fprint(w, `{"targetConditionError":"1:4: odd","customMetricQueryErrors":{"m":"1:1: odder"}}`)
			return
		}
		fmt.Fprint(w, `{"targetConditionError":"","customMetricQueryErrors":{}}`)
	})
	mux.HandleFunc("GET /api/v1/jobs", say("["+fakeJob+"]"))
	mux.HandleFunc("GET /api/v1/jobs/{id}", known("j1", say(fakeJob)))
	mux.HandleFunc("PUT /api/v1/jobs/{id}", say(fakeJob))
	mux.HandleFunc("POST /api/v1/jobs/{id}/cancel", known("j1", say(fakeJob)))
}

// Case is one call of the program and what it must give.
type Case struct {
	Name, Args, Stdin string
	Code              int
	Stdout, Stderr    string // parts
	Call              string // that the node got
}

func RunCases(t *testing.T, cases []Case) {
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			f := NewFakeAdmin(t)
			code, stdout, stderr := f.Run(t, c.Stdin, strings.Split(c.Args, "|")...)
			if code != c.Code || !strings.Contains(stdout, c.Stdout) || !strings.Contains(stderr, c.Stderr) || (stderr == "") != (c.Stderr == "") {
				t.Errorf("code %d, stdout %q, stderr %q; want %d, %q, %q", code, stdout, stderr, c.Code, c.Stdout, c.Stderr)
			}
			if c.Call != "" {
				f.Called(t, c.Call)
			}
			if c.Code == cli.ExitUsage && len(f.Calls) > 0 {
				t.Errorf("a mistake in the command line reached the node: %q", f.Calls)
			}
		})
	}
}
