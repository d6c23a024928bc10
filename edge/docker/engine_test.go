package docker

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// mockEngine answers the calls of the driver as Docker does. It ignores filters, so the driver sees
// all containers.
type mockEngine struct {
	socket string

	mu            sync.Mutex
	version, info string
	images        []string
	pulls         []string // image and account
	progress      string   // the answer to a pull
	containers    map[string]*mockContainer
	created       int
	prefix        string // the only API version that the engine accepts
	networkID     string // of the gateway's network, if it exists
	refuseConnect bool
	connects      []string // action and body
}

type mockContainer struct {
	listed
	body   string
	exited chan struct{}
}

func (c *mockContainer) stop() {
	if c.State == "running" {
		c.State = "exited"
		close(c.exited)
	}
}

func newMockEngine(t *testing.T) *mockEngine {
	dir, err := os.MkdirTemp("", "engine") // t.TempDir can be too long for a socket
	must(t, err)
	e := &mockEngine{socket: filepath.Join(dir, "s"), version: `{"Version":"28.2.2","ApiVersion":"1.50"}`, prefix: "/v1.50", info: "{}", containers: map[string]*mockContainer{}}
	l, err := net.Listen("unix", e.socket)
	must(t, err)
	mux := http.NewServeMux()
	handle := func(pattern string, f func(http.ResponseWriter, *http.Request, *mockContainer)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			e.mu.Lock()
			defer e.mu.Unlock()
			if c := e.containers[r.PathValue("id")]; c != nil || r.PathValue("id") == "" {
				f(w, r, c)
			} else {
				http.Error(w, `{"message":"No such container"}`, http.StatusNotFound)
			}
		})
	}
	handle("GET /version", func(w http.ResponseWriter, _ *http.Request, _ *mockContainer) { fmt.Fprint(w, e.version) })
	handle("GET /info", func(w http.ResponseWriter, _ *http.Request, _ *mockContainer) { fmt.Fprint(w, e.info) })
	handle("GET /networks/bridge", func(w http.ResponseWriter, _ *http.Request, _ *mockContainer) {
		fmt.Fprint(w, `{"IPAM":{"Config":[{"Gateway":"10.88.0.1"}]}}`)
	})
	handle("GET /networks/{name}", func(w http.ResponseWriter, r *http.Request, _ *mockContainer) {
		if e.networkID == "" || r.PathValue("name") != testNetwork {
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprintf(w, `{"Id":%q,"IPAM":{"Config":[{"Gateway":"10.89.0.1"}]}}`, e.networkID)
	})
	handle("POST /networks/create", func(w http.ResponseWriter, _ *http.Request, _ *mockContainer) {
		e.networkID = "new"
		fmt.Fprint(w, `{"Id":"new"}`)
	})
	handle("POST /networks/"+testNetwork+"/{action}", func(w http.ResponseWriter, r *http.Request, _ *mockContainer) {
		body, _ := io.ReadAll(r.Body)
		e.connects = append(e.connects, r.PathValue("action")+" "+string(body))
		if e.refuseConnect {
			http.Error(w, `{"message":"no free address"}`, http.StatusInternalServerError)
		}
	})
	handle("GET /images/{name...}", func(w http.ResponseWriter, r *http.Request, _ *mockContainer) {
		if !slices.Contains(e.images, strings.TrimSuffix(r.PathValue("name"), "/json")) {
			http.Error(w, `{"message":"No such image"}`, http.StatusNotFound)
		}
	})
	handle("POST /images/create", func(w http.ResponseWriter, r *http.Request, _ *mockContainer) {
		auth, _ := base64.URLEncoding.DecodeString(r.Header.Get("X-Registry-Auth"))
		e.pulls = append(e.pulls, fmt.Sprintf("%s %s %s", r.FormValue("fromImage"), r.FormValue("tag"), auth))
		fmt.Fprint(w, `{"status":"Pulling"}`+"\r\n"+e.progress)
	})
	handle("GET /containers/json", func(w http.ResponseWriter, _ *http.Request, _ *mockContainer) {
		all := []listed{}
		for _, c := range e.containers {
			all = append(all, c.listed)
		}
		_ = json.NewEncoder(w).Encode(all)
	})
	handle("POST /containers/create", func(w http.ResponseWriter, r *http.Request, _ *mockContainer) {
		var body json.RawMessage
		_ = json.NewDecoder(r.Body).Decode(&body)
		e.created++
		c := &mockContainer{listed: listed{ID: fmt.Sprint(e.created), State: "created"}, body: string(body)}
		_ = json.Unmarshal(body, &c.listed)
		e.containers[c.ID] = c
		fmt.Fprintf(w, `{"Id":%q}`, c.ID)
	})
	handle("POST /containers/{id}/start", func(w http.ResponseWriter, _ *http.Request, c *mockContainer) {
		if c.State == "running" {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		c.State, c.exited = "running", make(chan struct{})
	})
	handle("POST /containers/{id}/stop", func(_ http.ResponseWriter, _ *http.Request, c *mockContainer) { c.stop() })
	handle("POST /containers/{id}/wait", func(w http.ResponseWriter, r *http.Request, c *mockContainer) {
		exited := c.exited
		e.mu.Unlock()
		defer e.mu.Lock()
		select {
		case <-exited:
			fmt.Fprint(w, `{"StatusCode":137,"Error":null}`)
		case <-r.Context().Done():
		}
	})
	handle("GET /containers/{id}/json", func(w http.ResponseWriter, _ *http.Request, _ *mockContainer) {
		fmt.Fprint(w, `{"State":{"OOMKilled":true}}`)
	})
	handle("GET /containers/{id}/logs", func(w http.ResponseWriter, r *http.Request, _ *mockContainer) {
		fmt.Fprint(w, frame(1, "2026-01-02T03:04:05.5Z tail="+r.FormValue("tail")+"\n"))
	})
	handle("DELETE /containers/{id}", func(_ http.ResponseWriter, _ *http.Request, c *mockContainer) { delete(e.containers, c.ID) })
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var versioned bool
		e.with(func() { r.URL.Path, versioned = strings.CutPrefix(r.URL.Path, e.prefix) })
		if !versioned && r.URL.Path != "/version" {
			http.Error(w, "unsupported API version", http.StatusBadRequest)
			return
		}
		mux.ServeHTTP(w, r)
	})}
	var wg sync.WaitGroup
	wg.Go(func() { _ = server.Serve(l) })
	t.Cleanup(func() {
		server.Close()
		wg.Wait()
		os.RemoveAll(dir)
	})
	return e
}

// with runs f while no request is being handled.
func (e *mockEngine) with(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f()
}

// want checks the containers, each given as "ID MODULE STATE".
func (e *mockEngine) want(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	e.with(func() {
		for _, c := range e.containers {
			got = append(got, c.ID+" "+c.Labels[labelModule]+" "+c.State)
		}
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Fatalf("the engine has %q, want %q", got, want)
	}
}

func frame(stream byte, text string) string {
	n := len(text)
	return string([]byte{stream, 0, 0, 0, byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}) + text
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
