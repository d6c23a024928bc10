package pubsubapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// rig serves the routes of node-1, whose peer is node-2. Both nodes have a real router on one log.
type rig struct {
	*apitest.AdminClient
	first, second *router.Router
	peer          nodecall.Router // nil while node-2 does not answer
	rights        oneFilter
	audited       []string
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func serve(t *testing.T, o Options) *apitest.AdminClient {
	t.Helper()
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Routes: func(a *api.Admin) []rest.Route { return Routes(o, a.AdmitSearch) },
	})
	check(t, err)
	return apitest.NewAdminClient(t, admin)
}

func newRig(t *testing.T) *rig {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	log, _ := logtest.Start(t, logtest.Options{})
	check(t, log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "mqtt-log", Partitions: 1}))
	topic, err := log.Topic(t.Context(), "mqtt-log")
	check(t, err)
	start := func(process string) *router.Router {
		r, err := router.New(router.Options{Log: log, Topic: topic, State: state.New(), Process: process, Alive: func(string) bool { return true }, Rights: allTopics{}})
		check(t, err)
		done := make(chan error)
		go func() { done <- r.Run(t.Context()) }()
		t.Cleanup(func() {
			check(t, <-done)
			r.Close()
		})
		return r
	}
	g := &rig{first: start("p1"), second: start("p2")}
	g.peer = Calls(Options{Router: func() *router.Router { return g.second }, Node: "node-2"})
	g.AdminClient = serve(t, Options{
		Router: func() *router.Router { return g.first }, Rights: &g.rights, Node: "node-1", Peers: g, Audit: g.audit,
		Now: func() time.Time { return time.Now().Add(time.Hour) }, // so that messages can have expired
	})
	return g
}

func (g *rig) CollectReports(_ context.Context, request []byte) (reports [][]byte, missing []string) {
	if g.peer != nil {
		if body, err := g.peer.Answer(request); err == nil {
			return [][]byte{body}, nil
		}
	}
	return nil, []string{"node-2"}
}

func (g *rig) audit(_ context.Context, changes ...device.SettingChange) error {
	for _, c := range changes {
		g.audited = append(g.audited, c.Action+" "+c.Object)
	}
	return nil
}

func (g *rig) admin(method, path, body string) *httptest.ResponseRecorder {
	g.T.Helper()
	return g.As(apitest.Token, method, path, body)
}

func get[T any](g *rig, secret, path string) (out T) {
	g.T.Helper()
	check(g.T, json.Unmarshal(apitest.Expect(g.T, g.As(secret, "GET", path, ""), 200).Body.Bytes(), &out))
	return out
}

// publish publishes on node-2, and returns when both nodes have the messages.
func (g *rig) publish(all ...bus.Message) {
	g.T.Helper()
	check(g.T, g.second.Publish(g.T.Context(), bus.Principal{Kind: bus.Sink, Name: "test"}, all))
	check(g.T, errors.Join(g.first.CatchUp(g.T.Context()), g.second.CatchUp(g.T.Context())))
}

// allTopics are the rights of the routers' clients.
type allTopics struct{}

func (a allTopics) Admit(context.Context, *bus.Hello, func()) (router.Grant, error) { return a, nil }
func (a allTopics) Lookup(context.Context, bus.Principal, string) (router.Grant, error) {
	return a, nil
}
func (allTopics) MayPublish(string) bool    { return true }
func (allTopics) Disabled() bool            { return false }
func (allTopics) Undecided() bool           { return false }
func (allTopics) MayRead(*bus.Message) bool { return true }
func (allTopics) Subscribed(string)         {}
func (allTopics) Generation() string        { return "1" }
func (allTopics) Release()                  {}

// oneFilter are the rights of viewers.
type oneFilter struct {
	allTopics
	readable string
	held     int // grants
}

func (o *oneFilter) ForRequest(context.Context, users.User) (router.Grant, error) {
	o.held++
	return o, nil
}

func (o *oneFilter) MayRead(m *bus.Message) bool {
	return mqtttopic.Match(o.readable, m.Topic)
}
func (o *oneFilter) Release() { o.held-- }
