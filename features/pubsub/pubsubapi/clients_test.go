package pubsubapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

// outlet is a connection that reads nothing. It receives the reason for which it was closed.
type outlet chan ingest.Reason

func (outlet) Send([]bus.Delivery) int { return 0 }

func (o outlet) Close(reason ingest.Reason) {
	select {
	case o <- reason:
	default:
	}
}

func (g *rig) connect(r *router.Router, hello bus.Hello, filters ...string) outlet {
	g.T.Helper()
	out := make(outlet, 1)
	session, err := r.Connect(g.T.Context(), hello, out)
	check(g.T, err)
	g.T.Cleanup(func() { session.Close(bus.Farewell{}) })
	var all []bus.Subscription
	for _, filter := range filters {
		all = append(all, bus.Subscription{Filter: filter, QoS: 1})
	}
	_, err = session.Subscribe(all)
	check(g.T, err)
	session.Resume()
	return out
}

// offlineSession returns the records of a user's client that has subscribed and then disconnected.
func offlineSession(user, clientID, filter string) []state.Record {
	ref := state.Ref{Key: state.Key{Kind: bus.User, Name: user, ClientID: clientID}, Conn: 1}
	return []state.Record{
		&state.Connect{Ref: ref, Process: "p1", Generation: "1", Expiry: device.NeverExpires},
		&state.Subscribe{Ref: ref, Add: []state.Filter{{Text: filter, QoS: 1}}},
		&state.Disconnect{Ref: ref, Expiry: device.NeverExpires},
	}
}

// clients reads all pages of a list, and returns each client as NAME/CLIENT@NODE, with a - if it is offline.
func (g *rig) clients(query string) string {
	g.T.Helper()
	var all []string
	for after := ""; ; {
		page := get[Clients](g, apitest.Token, "mqtt/clients?"+query+"&after="+after)
		for _, c := range page.Clients {
			all = append(all, c.Name+"/"+c.ClientID+"@"+c.Node+map[bool]string{false: "-"}[c.Connected])
		}
		if after = page.Next; after == "" {
			if page.Total != len(all) {
				g.T.Errorf("%s: the total is %d, but the pages have %d clients", query, page.Total, len(all))
			}
			return strings.Join(all, " ")
		}
	}
}

func deviceHello(id string) bus.Hello {
	return bus.Hello{Who: bus.Principal{Kind: bus.Device, Name: id}, CleanStart: true}
}

func userHello(clientID string) bus.Hello {
	return bus.Hello{Who: bus.Principal{Kind: bus.User, Name: "app"}, ClientID: clientID, SessionExpiry: 60}
}

func TestClientsOfAllNodesAreListed(t *testing.T) {
	g := newRig(t)
	plug := deviceHello("plug")
	plug.Will = &bus.Will{Message: bus.Message{Topic: "tele/plug/LWT", Payload: []byte("Offline"), Retain: true}, Delay: 5}
	g.connect(g.second, plug, "cmnd/plug/#")
	g.connect(g.first, deviceHello("lamp"), "cmnd/lamp/#")
	g.connect(g.second, deviceHello("meter"), "meter/#")
	g.connect(g.first, userHello("c"), "stat/#")
	check(t, g.first.Append(t.Context(), offlineSession("app", "b", "stat/+")...))
	g.publish(bus.Message{Topic: "stat/a", QoS: 1}, bus.Message{Topic: "stat/b", QoS: 1})

	const all = "lamp/@node-1 meter/@node-2 plug/@node-2 app/b@- app/c@node-1"
	for query, want := range map[string]string{
		"": all, "limit=1": all, "limit=2": all,
		"state=offline": "app/b@-", "state=connected&user=app": "app/c@node-1", "device=plug": "plug/@node-2", "device=app": "",
		"search=cmnd/": "lamp/@node-1 plug/@node-2", "search=stat/%2B": "app/b@-", "search=met": "meter/@node-2",
	} {
		if got := g.clients(query); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	apitest.Expect(t, g.admin("GET", "mqtt/clients?device=plug", ""), 200, "!missingNodes",
		`"subscriptions":[{"filter":"cmnd/plug/#","qos":1}]`, `"will":{"topic":"tele/plug/LWT","qos":0,"retain":true,"size":7,"delaySeconds":5}`)
	apitest.Expect(t, g.admin("GET", "mqtt/clients?state=offline", ""), 200, `"backlog":2`, "!expires")
	apitest.Expect(t, g.admin("GET", "mqtt/clients?user=app&state=connected", ""), 200, `"backlog":2`)

	g.peer = nil
	apitest.Expect(t, g.admin("GET", "mqtt/clients", ""), 200, `"missingNodes":["node-2"]`)
	if got, want := g.clients(""), "lamp/@node-1 plug/@ app/b@- app/c@node-1"; got != want {
		t.Errorf("without node-2: got %q, want %q", got, want)
	}
}

// A page must not go beyond the point at which one node's report has ended for lack of room.
func TestNoClientIsSkippedIfAReportIsCutShort(t *testing.T) {
	g := newRig(t)
	var filters, want []string
	for i := range maxSubscriptions + 1 {
		filters = append(filters, fmt.Sprint(i, strings.Repeat("x", 1000)))
	}
	for i := range 30 {
		g.connect(g.second, deviceHello(fmt.Sprint("d", 10+i)), filters...)
		want = append(want, fmt.Sprint("d", 10+i, "/@node-2"))
	}
	g.connect(g.first, deviceHello("z"), "z")
	if page := get[Clients](g, apitest.Token, "mqtt/clients"); page.Next == "" || page.Clients[0].SubscriptionCount != len(filters) {
		t.Errorf("the first page has %d clients, and the first client %d subscriptions", len(page.Clients), page.Clients[0].SubscriptionCount)
	}
	if got := g.clients(""); got != strings.Join(want, " ")+" z/@node-1" {
		t.Errorf("got %s", got)
	}
}

func TestAPageOfManyItemsHoldsFewOfThem(t *testing.T) {
	const n, limit = 100_000, 50
	first := firstItems[string]{limit: limit, key: func(s string) string { return s }}
	for i := range n {
		if first.add(fmt.Sprintf("%06d", i*7919%n)); len(first.items) > 2*limit {
			t.Fatalf("%d items are held", len(first.items))
		}
	}
	page, more := first.page(func(string) int { return 1 })
	if len(page) != limit || !more || !slices.IsSorted(page) || page[limit-1] != "000049" {
		t.Errorf("page %q, more %v", page, more)
	}
}

func TestSessionsAreDeletedOnAnyNode(t *testing.T) {
	g := newRig(t)
	operator := g.CreateUser("op", users.Operator)
	unstored, app := g.connect(g.second, deviceHello("meter"), "a"), g.connect(g.second, userHello("c"), "a")
	check(t, g.first.Append(t.Context(), offlineSession("op", "own", "a")...))

	apitest.Expect(t, g.As(operator, "DELETE", "mqtt/clients?user=app&clientId=c", ""), 403, "only an admin")
	apitest.Expect(t, g.As(operator, "DELETE", "mqtt/clients?device=nobody", ""), 404, "device nobody")
	apitest.Expect(t, g.As(operator, "DELETE", "mqtt/clients?user=op&clientId=other", ""), 404)
	apitest.Expect(t, g.As(operator, "DELETE", "mqtt/clients?user=op&clientId=own", ""), 204)
	apitest.Expect(t, g.As(operator, "DELETE", "mqtt/clients?device=meter", ""), 204)
	apitest.Expect(t, g.admin("DELETE", "mqtt/clients?user=app&clientId=c", ""), 204)
	<-unstored
	<-app
	apitest.Expect(t, g.admin("GET", "mqtt", ""), 200, `"sessions":0`)
	if want := []string{"delete mqtt/clients/user/op/own", "delete mqtt/clients/device/meter", "delete mqtt/clients/user/app/c"}; !slices.Equal(g.audited, want) {
		t.Errorf("audited %q", g.audited)
	}
}
