package hub

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// loggedFeature notes the steps of its life.
func loggedFeature(name string, steps chan<- string) Feature {
	return Feature{Name: name, Open: func(*Parts) (*Hooks, error) {
		steps <- "open " + name
		return &Hooks{
			Configure: func(context.Context) error { steps <- "configure " + name; return nil },
			Run:       func(ctx context.Context) { <-ctx.Done(); steps <- "stop" },
			Close:     func() { steps <- "close " + name },
			Health:    func() []api.Component { return []api.Component{{Name: "feature " + name, State: api.Available}} },
			HTTPS: &Mount{
				Handles: func(r *http.Request) bool { return r.URL.Path == "/devices" },
				Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) }),
			},
		}, nil
	}}
}

func wantSteps(t *testing.T, steps chan string, want ...string) {
	t.Helper()
	var got []string
	for len(steps) > 0 {
		got = append(got, <-steps)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the steps are %q, want %q", got, want)
	}
}

func TestFeaturesStartInOrderAndCloseInReverse(t *testing.T) {
	t.Parallel()
	steps := make(chan string, 100)
	empty := Feature{Name: "empty", Open: func(*Parts) (*Hooks, error) { return &Hooks{}, nil }}
	n := startTestNode(t, Options{Config: wiretest.Config(t.TempDir()), Features: []Feature{empty, loggedFeature("a", steps), loggedFeature("b", steps)}})
	wantSteps(t, steps, "open a", "open b", "configure a", "configure b")
	if _, got := n.Do("GET", "https://"+net.JoinHostPort(wiretest.Host, n.Info.Port("https"))+"/devices", ""); got != "a" {
		t.Errorf("the response is %q, want that of the first feature", got)
	}
	if n.Component("feature b").Name == "" {
		t.Error("the node's health lacks the feature")
	}
	n.Stop()
	wantSteps(t, steps, "stop", "stop", "close b", "close a")
}

func TestAFeatureThatFailsToOpenClosesTheEarlierFeatures(t *testing.T) {
	steps, failure := make(chan string, 100), errors.New("cannot open")
	broken := Feature{Name: "broken", Open: func(*Parts) (*Hooks, error) { return nil, failure }}
	if _, err := openFeatures([]Feature{loggedFeature("a", steps), broken, loggedFeature("b", steps)}, nil); !errors.Is(err, failure) {
		t.Errorf("the error is %v", err)
	}
	wantSteps(t, steps, "open a", "close a")
}

func TestASecondProviderOfAnExclusiveHookIsRefused(t *testing.T) {
	for hook, hooks := range map[string]Hooks{
		"Broker":    {Broker: struct{ bus.Broker }{}},
		"Repairs":   {Repairs: struct{ pipelineapi.Repairs }{}},
		"Issuer":    {Issuer: struct{ issuance.Issuer }{}},
		"SignOn":    {SignOn: &access.SignOn{}},
		"Registrar": {Registrar: struct{ ingest.Registrar }{}},
		"Histories": {Histories: struct{ topicadmin.Histories }{}},
		"Past":      {Past: struct{ pastsql.Service }{}},
	} {
		closed := 0
		hooks.Close = func() { closed++ }
		open := func(*Parts) (*Hooks, error) { return &hooks, nil }
		_, err := openFeatures([]Feature{{Name: "a", Open: open}, {Name: "b", Open: open}}, &Parts{})
		if err == nil || !strings.Contains(err.Error(), "a and b both set the hook "+hook) || closed != 2 {
			t.Errorf("%s: %d features were closed, and the error is %v", hook, closed, err)
		}
	}
}
