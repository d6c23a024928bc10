package bench

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/persistence/eventlog"
)

// answeringFrom returns a node that answers patches from the n-th on.
func answeringFrom(t *testing.T, n int64) *Node {
	return answeringIf(t, func(patch int64) bool { return patch >= n })
}

// answeringIf returns a node that answers the patches, counted from 1, for which ready returns true.
func answeringIf(t *testing.T, ready func(patch int64) bool) *Node {
	var asked atomic.Int64
	return nodeServing(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPatch || r.URL.Path != "/api/v1/twins/d" {
			t.Errorf("%s %s", r.Method, r.URL)
		}
		if !ready(asked.Add(1)) {
			http.Error(w, `{"error":{"code":"ServiceUnavailable","message":"partition 3 moves to another process"}}`, http.StatusServiceUnavailable)
		}
	})
}

// nodeServing returns a node whose admin API is the handler.
func nodeServing(t *testing.T, handler http.HandlerFunc) *Node {
	s := httptest.NewServer(handler)
	t.Cleanup(s.Close)
	admin, err := client.New(client.Options{URL: s.URL})
	if err != nil {
		t.Fatal(err)
	}
	p, err := child.Start(child.Options{HoldStdin: true, Name: "gemello serve"}, "cat") // stands in for the node
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	t.Cleanup(admin.Close)
	return &Node{process: &process{p}, Access: &child.Access{Admin: admin}, timeout: time.Minute}
}

func TestAnImportIsCheckedByItsReport(t *testing.T) {
	node := nodeServing(t, func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte(`{"imported":1}`)) })
	if err := node.importDevices(t.Context(), []string{"a"}, bareDevice); err != nil {
		t.Error(err)
	}
	if err := node.importDevices(t.Context(), []string{"a", "b"}, bareDevice); err == nil {
		t.Error("a missing device went unnoticed")
	}
}

func TestTheFirstAnswerOfAnyNodeEndsATakeover(t *testing.T) {
	began := time.Now()
	after, err := firstPatch(t.Context(), []*Node{answeringFrom(t, 1<<40), answeringFrom(t, 2)}, "d", 1, began)
	if err != nil {
		t.Fatal(err)
	}
	if after < 3*patchEvery || after > time.Since(began) {
		t.Errorf("the fourth patch was answered after %s", after)
	}
}

func TestATakeoverThatDoesNotEndSaysWhy(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	node := answeringIf(t, func(patch int64) bool {
		if patch == 6 { // several refusals have reached the caller by then
			cancel()
		}
		return false
	})
	if _, err := firstPatch(ctx, []*Node{node}, "d", 1, time.Now()); err == nil || !strings.Contains(err.Error(), "moves to another process") {
		t.Errorf("got %v", err)
	}
}

func TestATakeoverEndsWithANodeThatShouldRun(t *testing.T) {
	node := answeringFrom(t, 1<<40)
	node.Kill()
	if _, err := firstPatch(t.Context(), []*Node{node}, "d", 1, time.Now()); err == nil || !strings.Contains(err.Error(), "'gemello serve' exited") {
		t.Errorf("got %v", err)
	}
}

func TestEachPartitionHasAProbe(t *testing.T) {
	for p := range int32(8) {
		if id := deviceOf(p, 8); eventlog.Partition([]byte(id), 8) != p {
			t.Errorf("%s is none of partition %d", id, p)
		}
	}
}
