package routes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/windows"
)

// node is a devices core that gets its routes as a node does: through their JSON.
type node struct {
	t      *testing.T
	core   *devices.Core
	plan   devices.RoutingPlan
	stored string
	table  *Table
}

func (n *node) Plan() *devices.RoutingPlan { return &n.plan }

func (n *node) SetGatewayRouting(_ context.Context, g *devices.GatewayRouting) error {
	text, err := json.Marshal(g)
	n.plan, n.stored = devices.RoutingPlan{}, string(text)
	err = errors.Join(err, json.Unmarshal(text, &n.plan.Gateway))
	_, switched := n.core.SwitchRoutes(&n.plan)
	return errors.Join(err, switched)
}

func newNode(t *testing.T) *node {
	n := &node{t: t}
	var err error
	n.core, err = devices.New(devices.DevicesOptions{State: partitiontest.Memory{}, Routing: devices.RoutingTopics{Events: "gw.events", HubName: "gw"}}, 0)
	n.check(err)
	n.table, err = Open(t.Context(), Options{Node: n, Hub: "gw"})
	n.check(err)
	return n
}

func (n *node) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func compile(routes, store string) (Plan, error) {
	h, err := manifest.ParseHub([]byte(`{"schemaVersion":"1.1","routes":{` + routes + `},"storeAndForwardConfiguration":{` + store + `}}`))
	if err != nil {
		return Plan{}, err
	}
	return Compile(h)
}

func (n *node) deploy(routes, store string) {
	n.t.Helper()
	p, err := compile(routes, store)
	n.check(err)
	n.check(n.table.Apply(n.t.Context(), p))
}

// apply returns what a record of device d1 makes the core write to the store and to the events
// topic, with the headers whose names are listed in show.
func (n *node) apply(show, body string, headers ...string) string {
	n.t.Helper()
	r := partition.Record{Offset: n.core.Position(), Arrival: windows.TickOf(time.UnixMilli(1_800_000_000_123)), Key: []byte("d1"), Value: []byte(body)}
	for pair := range slices.Chunk(headers, 2) {
		if pair[1] != "" {
			r.Headers = append(r.Headers, partition.Header{Key: pair[0], Value: []byte(pair[1])})
		}
	}
	n.check(n.core.Apply(&r))
	e := n.core.Take(&partition.Effects{})
	var lines []string
	for i := range e.Len() {
		topic, ok := strings.CutPrefix(e.Output(i).Topic, "gw.")
		if !ok {
			continue
		}
		line := strings.TrimPrefix(topic, "edge-store.")
		for h := range e.Headers(i) {
			if slices.Contains(strings.Fields(show), h.Key) {
				line += fmt.Sprintf(" %s=%s", h.Key, h.Value)
			}
		}
		if strings.Contains(show, "value") {
			line += fmt.Sprintf(" %s %s", e.Output(i).Key, e.Output(i).Value)
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(lines, ", ")
}

func TestWithoutADeploymentAllTelemetryIsStoredOnceInRawForm(t *testing.T) {
	n := newNode(t)
	got := n.apply("kind module props auth model accepted ttl value", "21.5", "kind", device.KindTelemetry, "module", "m", "props", "a=b%20c", "auth", "device;sas", "model", "dtmi:x;1")
	if want := "upstream.default module=m props=a=b%20c auth=device;sas model=dtmi:x;1 accepted=1800000000123 d1 21.5"; got != want {
		t.Errorf("got %s; want %s", got, want)
	}
	if got, want := n.apply("dropped", "", "gen", "deleted"), "dropped dropped=refused"; got != want {
		t.Errorf("got %s; want %s", got, want)
	}
	n.deploy(`"r":{"route":"FROM /messages/modules/m/outputs/o WHERE a = 'b' INTO $upstream","priority":1,"timeToLiveSecs":60}`, `"storeLimits":{"maxSizeBytes":1000}`)
	want := `{"routes":[{"name":"r","source":{"modules":true,"module":"m","needsOutput":true,"output":"o"},"condition":"a = 'b'","sink":"$upstream",` +
		`"topic":"gw.edge-store.upstream.1","ttlSeconds":60}],"dropped":"gw.edge-store.dropped","storeBytes":1000}`
	table, err := Open(t.Context(), Options{Node: n, Hub: "gw"})
	if err != nil || n.stored != want || table.StoreBytes() != 1000 {
		t.Errorf("after a restart, the routes are %s, %v; want %s", n.stored, err, want)
	}
}

func TestAMessageIsStoredOncePerSinkWithItsHighestPriority(t *testing.T) {
	n := newNode(t)
	n.deploy(`
		"in":    "FROM /messages/* WHERE NOT IS_DEFINED($connectionModuleId) INTO BrokeredEndpoint(\"/modules/filter/inputs/in\")",
		"again": {"route":"FROM /* WHERE alarm = 'yes' INTO BrokeredEndpoint(\"/modules/filter/inputs/in\")","priority":3,"timeToLiveSecs":5},
		"log":   "FROM /messages/modules/filter/* INTO BrokeredEndpoint(\"/modules/log/inputs/all\")",
		"all":   "FROM /messages/modules/filter/outputs/* INTO $upstream",
		"hot":   {"route":"FROM /messages/modules/filter/outputs/hot INTO $upstream","priority":0,"timeToLiveSecs":10},
		"keep":  {"route":"FROM /messages/* WHERE $body.machine.temperature > 30 INTO $upstream","priority":0,"timeToLiveSecs":86400}`,
		`"timeToLiveSecs":7200`)
	const asJSON = "%24.ct=application%2Fjson&%24.ce=utf-8"
	for _, c := range []struct{ module, bag, body, want string }{
		{"", "", "", "input.filter.in ttl=7200"},
		{"", "alarm=yes", "", "input.filter.in ttl=5"},
		{"", asJSON, `{"machine":{"temperature":31}}`, "input.filter.in ttl=7200, upstream.0 ttl=86400"},
		{"", asJSON, `{"machine":{"temperature":30}}`, "input.filter.in ttl=7200"},
		{"filter", "", "", "input.log.all ttl=7200"},
		{"filter", "%24.on=hotter", "", "input.log.all ttl=7200, upstream.default ttl=7200"},
		{"Filter", "%24.on=HOT", "", "input.log.all ttl=7200, upstream.0 ttl=10"},
		{"filter", "%24.on=hot&" + asJSON, `{"machine":{"temperature":31}}`, "input.log.all ttl=7200, upstream.0 ttl=86400"},
		{"filter2", "%24.on=hot", "", "dropped dropped=no_route"},
	} {
		if got := n.apply("ttl dropped", c.body, "module", c.module, "props", c.bag); got != c.want {
			t.Errorf("module %q, bag %q, body %q: got %s; want %s", c.module, c.bag, c.body, got, c.want)
		}
	}
}

func TestConditionsOfIoTEdge(t *testing.T) {
	n := newNode(t)
	for _, condition := range []string{
		`$connectionDeviceId = \"d1\" AND $connectionModuleId = 'm'`, `$outputName = 'o'`, `$messageId = '7'`, `$contentType = 'application/json'`,
		`{$connectionModuleId} = 'm'`, `as_number(level) >= 3`, `STARTS_WITH(lower($connectionDeviceId), 'd')`, `level <> '4' AND level != '5'`,
		`$body.list[1].a = 2`, `length('{$a}') = 4`, `(missing ?? 'a') || 'b' = 'ab'`, `is_string(level) AND NOT is_null(level)`, `true`,
	} {
		p, err := compile(`"r":"FROM /messages/* WHERE `+condition+` INTO $upstream"`, "")
		if err != nil {
			t.Errorf("%s: %v", condition, err)
			continue
		}
		n.check(n.table.Apply(t.Context(), p))
		if got := n.apply("", `{"list":[0,{"a":2}]}`, "module", "m", "props", "%24.on=o&%24.mid=7&level=3&%24.ct=application%2Fjson&%24.ce=utf-8"); got != "upstream.default" {
			t.Errorf("%s: the message went to %s", condition, got)
		}
	}
}

func TestThereMayBeMoreInputsThanAHubHasEndpoints(t *testing.T) {
	n := newNode(t)
	var routes []string
	for i := range 2 * devices.MaxRoutingEndpoints {
		routes = append(routes, fmt.Sprintf(`"r%d":"FROM /messages INTO BrokeredEndpoint(\"/modules/m/inputs/i%[1]d\")"`, i))
	}
	n.deploy(strings.Join(routes, ","), "")
	if got := strings.Count(n.apply("", ""), "input.m."); got != len(routes) {
		t.Errorf("%d of %d inputs got the message", got, len(routes))
	}
}

func TestReportedChangesAreMessagesForRoutesThatAskForThem(t *testing.T) {
	n := newNode(t)
	for _, module := range []string{"", "$edgeHub"} {
		c := device.Change{Wanted: device.Identity{DeviceID: "d1", ModuleID: module, Status: device.Enabled, Auth: device.Auth{Type: device.AuthNone}}}
		change, err := c.AppendBinary(nil)
		n.check(err)
		n.apply("", string(change), "kind", device.KindIdentity, "module", module)
	}
	report := func(module string) string {
		return n.apply("props", `{"a":1}`, "kind", device.KindReported, "module", module)
	}
	if got := report(""); got != "events" {
		t.Errorf("without a deployment, the change went to %s", got)
	}
	n.deploy(`"r":"FROM /twinChangeNotifications WHERE $body.properties.reported.a = 1 INTO $upstream"`, "")
	want := "events, upstream.default props=%24.ct=application%2Fjson&%24.ce=utf-8&iothub-message-schema=twinChangeNotification&hubName=gw&deviceId=d1&" +
		"operationTimestamp=2027-01-15T08%3A00%3A00.1230000Z&opType=updateTwin"
	if got := report(""); got != want {
		t.Errorf("got %s; want %s", got, want)
	}
	if got := report("$edgeHub"); got != "events" {
		t.Errorf("the gateway's own report went to %s", got)
	}
	if got := n.apply("", `{"properties":{"desired":{"a":1}}}`, "kind", device.KindTwin); got != "events" {
		t.Errorf("a desired change went to %s", got)
	}
}

func TestCompileNamesTheRouteThatItCannotUse(t *testing.T) {
	for route, want := range map[string]string{
		"FROM /* WHERE a = INTO $upstream": "invalid condition",
		`FROM /* INTO BrokeredEndpoint(\"/modules/m/inputs/` + strings.Repeat("_", 60) + `\")`: "too long",
	} {
		_, err := compile(`"bad":"`+route+`"`, "")
		if e, ok := errors.AsType[*manifest.Error](err); !ok || e.Code != 400 || e.Route != "bad" || !strings.Contains(e.Cause, want) {
			t.Errorf("%s: %v", route, err)
		}
	}
}
