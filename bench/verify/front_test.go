package verify

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/internal/pause"
)

func TestClientsAreSentToNodesThatAreReady(t *testing.T) {
	f := newFront()
	if f.device() != nil || f.allReady() {
		t.Error("there is a node")
	}
	var unready [2]atomic.Bool
	for i, name := range []string{"n1", "n2"} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/readyz" || unready[i].Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
		t.Cleanup(s.Close)
		admin, err := client.New(client.Options{URL: s.URL})
		if err != nil {
			t.Fatal(err)
		}
		f.open(&node{name: name, admin: admin}, &endpoint{node: name})
	}
	go f.watch(t.Context())
	// wait until so many of 100 devices go to the first node.
	wait := func(what string, good func(first int) bool) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; pause.For(t.Context(), time.Millisecond) {
			first := 0
			for range 100 {
				if f.device().node == "n1" {
					first++
				}
			}
			if good(first) {
				return
			}
			if time.Now().After(deadline) {
				t.Fatalf("%s: %d of 100 devices go to the first node", what, first)
			}
		}
	}
	wait("both ready", func(first int) bool { return first > 0 && first < 100 })
	unready[0].Store(true)
	wait("the second ready", func(first int) bool { return first == 0 })
	if f.allReady() {
		t.Error("all nodes are ready")
	}
	unready[1].Store(true)
	wait("none ready", func(first int) bool { return first > 0 && first < 100 })
	f.remove("n1")
	wait("the first gone", func(first int) bool { return first == 0 })
}
