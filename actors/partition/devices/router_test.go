package devices

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
)

// routedFleet is a fleet whose core routes by r.
func routedFleet(t testing.TB, r Routing) *fleet {
	t.Helper()
	f := newFleet(t)
	f.route(r)
	return f
}

func (f *fleet) route(r Routing) {
	f.t.Helper()
	r = r.Canonical()
	if err := r.Validate(RoutingLimits{}, "hub."); err != nil {
		f.t.Fatal(err)
	}
	f.commit()
	if _, err := f.core.SwitchRoutes(&RoutingPlan{Routing: r, Version: 7}); err != nil {
		f.t.Fatal(err)
	}
	f.core.Effects().Reset()
}

// tell appends a message and returns its copies, one line each.
func (f *fleet) tell(id, bag, body string, headers ...string) []string {
	f.t.Helper()
	from := f.core.Effects().Len()
	if bag != "" {
		headers = append(headers, device.HeaderBag, bag)
	}
	f.apply(device.KindTelemetry, id, body, headers...)
	return partitiontest.Lines(f.core.Effects())[from:]
}

// exists gives the core an identity with a chosen generation, without a record in the log.
func (f *fleet) exists(id, module, generation string) {
	var doc Device
	doc.Identity = device.Identity{DeviceID: id, ModuleID: module, GenerationID: generation}
	f.core.put(doc.Identity.Ref().Key(), &doc)
}

func topics(copies []string) string {
	var names []string
	for _, c := range copies {
		name, _, _ := strings.Cut(c, " ")
		names = append(names, name)
	}
	return strings.Join(names, " ")
}

// What no route takes goes to the built-in endpoint unless the fallback is off;
// with it off nothing is copied.
func TestFallback(t *testing.T) {
	hot := Route{Name: "hot", Source: SourceTelemetry, Condition: "level = 'hot'", Endpoints: []string{"topic:hot"}}
	for _, c := range []struct {
		name    string
		routing Routing
		bag     string
		want    string
	}{
		{"no routes", Routing{}, "", "events"},
		{"no routes, fallback off", Routing{NoFallback: true}, "", ""},
		{"matched", Routing{Routes: []Route{hot}}, "level=hot", "hot"},
		{"unmatched", Routing{Routes: []Route{hot}}, "level=cold", "events"},
		{"undefined", Routing{Routes: []Route{hot}}, "", "events"},
		{"unmatched, fallback off", Routing{Routes: []Route{hot}, NoFallback: true}, "level=cold", ""},
		{"disabled", Routing{Routes: []Route{{Name: "a", Source: SourceTelemetry, Endpoints: []string{"topic:a"}, Disabled: true}}}, "", "events"},
		{"another source", Routing{Routes: []Route{{Name: "a", Source: SourceTwin, Endpoints: []string{"topic:a"}}}}, "", "events"},
		{"each matching route", Routing{Routes: []Route{hot, {Name: "all", Source: SourceTelemetry, Endpoints: []string{"topic:all"}}}}, "level=hot", "all hot"},
		{"one copy an endpoint", Routing{Routes: []Route{hot, {Name: "all", Source: SourceTelemetry, Endpoints: []string{"topic:hot"}}}}, "level=hot", "hot"},
		{"matched and built in", Routing{Routes: []Route{{Name: "all", Source: SourceTelemetry, Endpoints: []string{"topic:hot", "events"}}}}, "", "events hot"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := routedFleet(t, c.routing)
			if got := topics(f.tell("d1", c.bag, `{"x":1}`)); got != c.want {
				t.Errorf("copies to %q, want %q", got, c.want)
			}
		})
	}
}

// Copies carry the annotations and properties of azure-iot-wire 9.4, and the
// body as it was sent.
func TestHeadersOfACopy(t *testing.T) {
	f := routedFleet(t, Routing{})
	f.exists("d1", "m1", "g1")
	got := f.tell("d1", "%24.ct=application%2Fjson&%24.ce=utf-8&%24.mid=m%201&%24.sub=thermostat&%24.cdid=other&a%20b=c%26d%3De%2F&plus=a+b", "{ \"x\" :1}",
		device.HeaderAuth, "device;sas", device.HeaderGeneration, "g1", device.HeaderModel, "dtmi:x;1", device.HeaderModule, "m1")
	want := `events "d1" iothub-connection-device-id=d1 iothub-connection-module-id=m1` +
		` iothub-connection-auth-method={"scope":"device","type":"sas","issuer":"iothub","acceptingIpFilterRule":null}` +
		` iothub-connection-auth-generation-id=g1 iothub-enqueuedtime=1700000000000 iothub-message-source=Telemetry dt-dataschema=dtmi:x;1` +
		` content-type=application/json content-encoding=utf-8 message-id=m 1 dt-subject=thermostat a b=c&d=e/ plus=a+b { "x" :1}`
	if len(got) != 1 || got[0] != want {
		t.Errorf("copy %q\nwant %q", got, want)
	}
}

// A device's properties can't pass for annotations.
func TestPropertiesCannotSpoofAnnotations(t *testing.T) {
	f := routedFleet(t, Routing{})
	got := f.tell("d1", "iothub-connection-device-id=d2&IOTHUB-Message-Source=x&content-type=y&x-opt-offset=1&gemello-row=1&app:a=1&ok=2", "")
	if len(got) != 1 {
		t.Fatalf("copies %q", got)
	}
	for _, want := range []string{" app:iothub-connection-device-id=d2 ", " app:IOTHUB-Message-Source=x ", " app:content-type=y ", " app:x-opt-offset=1 ", " app:gemello-row=1 ", " app:app:a=1 ", " ok=2 "} {
		if !strings.Contains(got[0], want) {
			t.Errorf("copy %q lacks %q", got[0], want)
		}
	}
	if strings.Count(got[0], "iothub-connection-device-id=d2") != 1 {
		t.Errorf("copy %q", got[0])
	}
}

// Enrichments are application properties of the copies for their endpoints. They
// and conditions see the twin as it is in the log before the message.
func TestEnrichmentsSeeTheTwinInLogOrder(t *testing.T) {
	f := routedFleet(t, Routing{
		Routes: []Route{
			{Name: "all", Source: SourceTelemetry, Endpoints: []string{"topic:all", "events"}},
			{Name: "b1", Source: SourceTelemetry, Condition: "$twin.tags.building = 'B1'", Endpoints: []string{"topic:b1"}},
		},
		Enrichments: []Enrichment{
			{Key: "building", Value: "$twin.tags.building", Endpoints: []string{"topic:all"}},
			{Key: "floor", Value: "$twin.tags.place.floor", Endpoints: []string{"topic:all"}},
			{Key: "place", Value: "$twin.tags.place", Endpoints: []string{"topic:all"}},
			{Key: "mode", Value: "$twin.properties.desired.mode", Endpoints: []string{"topic:all"}},
			{Key: "fw", Value: "$twin.properties.reported.fw", Endpoints: []string{"topic:all"}},
			{Key: "hub", Value: "$iothubname", Endpoints: []string{"topic:all"}},
			{Key: "text", Value: "plain", Endpoints: []string{"topic:all"}},
		},
	})
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	copyOf := func(copies []string, topic string) string {
		for _, c := range copies {
			if strings.HasPrefix(c, topic+" ") {
				return c
			}
		}
		return ""
	}
	before := f.tell("d1", "", "x")
	if got := topics(before); got != "events all" {
		t.Errorf("copies to %s before the tag is set", got)
	}
	for _, want := range []string{" building=$twin.tags.building ", " floor=$twin.tags.place.floor ", " hub=myhub ", " text=plain "} {
		if !strings.Contains(copyOf(before, "all"), want) {
			t.Errorf("copy %q lacks %q", copyOf(before, "all"), want)
		}
	}
	if strings.Contains(copyOf(before, "events"), "building") {
		t.Errorf("an endpoint that is not named was enriched: %q", copyOf(before, "events"))
	}
	f.apply(device.KindTwin, "d1", `{"tags":{"building":"B1","place":{"floor":3}},"properties":{"desired":{"mode":true}}}`)
	f.apply(device.KindReported, "d1", `{"fw":"1.\"2"}`)
	after := f.tell("d1", "building=fake", "x")
	if got := topics(after); got != "events all b1" {
		t.Errorf("copies to %s one message after the tag was set", got)
	}
	for _, want := range []string{" building=B1 ", " floor=3 ", " place=$twin.tags.place ", " mode=true ", ` fw=1."2 `} {
		if !strings.Contains(copyOf(after, "all"), want) {
			t.Errorf("copy %q lacks %q", copyOf(after, "all"), want)
		}
	}
	if strings.Contains(copyOf(after, "all"), "fake") {
		t.Errorf("a device's property beside the enrichment of the same key: %q", copyOf(after, "all"))
	}
	if !strings.Contains(copyOf(after, "events"), " building=fake ") {
		t.Errorf("copy without enrichments %q", copyOf(after, "events"))
	}
}

// A copy that has more than 256 KiB with its enrichments is dropped and counted.
func TestCopiesAreBounded(t *testing.T) {
	f := routedFleet(t, Routing{
		Routes:      []Route{{Name: "a", Source: SourceTelemetry, Endpoints: []string{"topic:a", "topic:b"}}},
		Enrichments: []Enrichment{{Key: "k", Value: "12345", Endpoints: []string{"topic:a"}}},
	})
	for _, c := range []struct {
		size int
		want string
	}{{MaxMessage - 6, "a b"}, {MaxMessage - 5, "b"}, {MaxMessage, "b"}} {
		if got := topics(f.tell("d1", "", strings.Repeat("x", c.size))); got != c.want {
			t.Errorf("%d bytes went to %q, want %q", c.size, got, c.want)
		}
	}
	var g partition.Figures
	f.core.Report(&g)
	if g.Routing.TooLarge != 2 || g.Routing.Routed != 3 {
		t.Errorf("figures %+v", g.Routing)
	}
}

// Conditions read the body only where the message says that it is JSON.
func TestBodyConditions(t *testing.T) {
	utf16 := func(s string) string {
		var b strings.Builder
		for _, c := range []byte(s) {
			b.WriteByte(c)
			b.WriteByte(0)
		}
		return b.String()
	}
	const body = `{"Weather":{"Temp":[10,{"c":50}]}}`
	for _, c := range []struct {
		name, bag, body string
		want            string
	}{
		{"utf-8", "$.ct=application/json&$.ce=utf-8", body, "hot"},
		{"charset", "$.ct=application/json%3Bcharset%3Dutf-8&$.ce=UTF-8", body, "hot"},
		{"utf-16", "$.ct=APPLICATION/JSON&$.ce=utf-16", utf16(body), "hot"},
		{"a mark and zero bytes around", "$.ct=application/json&$.ce=utf-8", "\ufeff" + body + "\r\n\x00\x00", "hot"},
		{"zero bytes behind utf-16", "$.ct=application/json&$.ce=utf-16", "\xff\xfe" + utf16(body+"\x00"), "hot"},
		{"the type's charset for the encoding", "%24.ct=application%2Fjson%3Bcharset%3Dutf-8", body, "hot"},
		{"a quoted charset behind another parameter", `$.ct=application/json%3B v=1 %3B Charset%3D"UTF-16"`, utf16(body), "hot"},
		{"the encoding before the charset", "$.ct=application/json%3Bcharset%3Dutf-8&$.ce=gzip", body, "events"},
		{"an unknown charset", "$.ct=application/json%3Bcharset%3Dlatin1", body, "events"},
		{"no encoding", "$.ct=application/json", body, "events"},
		{"no type", "$.ce=utf-8", body, "events"},
		{"another type", "$.ct=text/plain&$.ce=utf-8", body, "events"},
		{"no JSON", "$.ct=application/json&$.ce=utf-8", "hello", "events"},
		{"false", "$.ct=application/json&$.ce=utf-8", `{"weather":{"temp":[1,{"c":5}]}}`, "events"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := routedFleet(t, Routing{Routes: []Route{{Name: "hot", Source: SourceTelemetry, Condition: "$body.weather.temp[1].C > 40", Endpoints: []string{"topic:hot"}}}})
			if got := topics(f.tell("d1", c.bag, c.body)); got != c.want {
				t.Errorf("copies to %q, want %q", got, c.want)
			}
		})
	}
}

// System and application properties of azure-iot-wire 9.2.
func TestConditionsOnProperties(t *testing.T) {
	bag := "$.mid=m1&$.cid=c1&$.uid=u1&$.to=x&$.ct=text%2Fplain&$.ce=utf-8&level=High&severity=2&$own=1"
	for condition, want := range map[string]bool{
		"$messageId = 'M1'": true, "$correlationId = 'c1'": true, "$userId='u1'": true, "$to = 'x'": true,
		"$contentType = 'text/plain'": true, "$contentEncoding = 'utf-8'": true,
		"$connectionDeviceId = 'D1'": true, "is_defined($connectionModuleId)": false,
		"$enqueuedTime < '2030-01-01T00:00:00Z'": true, "level = 'high' AND LEVEL = 'HIGH'": true,
		"severity <= 2": false, "as_number(severity) <= 2": true, "$own = '1'": true, "missing = '1'": false, "NOT is_defined(missing)": true, "": true, "true": true,
	} {
		f := routedFleet(t, Routing{NoFallback: true, Routes: []Route{{Name: "r", Source: SourceTelemetry, Condition: condition, Endpoints: []string{"topic:r"}}}})
		if got := len(f.tell("d1", bag, "x")) == 1; got != want {
			t.Errorf("%s: %v, want %v", condition, got, want)
		}
	}
}

func TestASenderCannotSupplyASystemPropertyThatTheHubSets(t *testing.T) {
	for name, want := range map[string]int{
		"$connectionModuleId": 0, "$CONNECTIONMODULEID": 0, "$iothub-connection-module-id": 0, "iothub-connection-module-id": 0,
		"$connectionDeviceId": 0, "IoTHub-Connection-Device-Id": 0, "$connectionAuthMethod": 0, "$connectionDeviceGenerationId": 0,
		"$dt-dataschema": 0, "$enqueuedTime": 0, "iothub-message-source": 0, "$gemello-log-position": 0,
		"$messageId": 1, "$own": 1, "enqueuedTime": 1,
	} {
		f := routedFleet(t, Routing{NoFallback: true, Routes: []Route{{Name: "r", Source: SourceTelemetry, Condition: name + " = 'forged'", Endpoints: []string{"topic:r"}}}})
		if got := len(f.tell("d1", name+"=forged", "x")); got != want {
			t.Errorf("%s: %d copies, want %d", name, got, want)
		}
	}
}

// The names of Azure's pages on routing queries and messages, and those that
// devices give with hyphens and dots.
func TestConditionsOnNamesWithHyphens(t *testing.T) {
	bag := "%24.sub=thermostat&%24.ct=text%2Fplain&my-prop=x&sensor-1=y&app.version=2&iothub-creation-time-utc=2026-01-02T03:04:05Z"
	headers := []string{device.HeaderAuth, "device;x509Certificate", device.HeaderGeneration, "g1", device.HeaderModel, "dtmi:com:x;1", device.HeaderModule, "m1"}
	for condition, want := range map[string]bool{
		"$dt-subject = 'Thermostat'": true, "$dt-dataschema = 'dtmi:com:x;1'": true, "STARTS_WITH($dt-dataschema, 'dtmi:com:y')": false,
		"$connectionDeviceGenerationId = 'g1'": true, "CONTAINS($connectionAuthMethod, 'x509')": true, "$connectionModuleId = 'm1'": true,
		"$creation-time-utc > '2026-01-01'": true, "iothub-creation-time-utc > '2027-01-01'": false, "$content-type = 'text/plain'": true,
		"$iothub-connection-device-id = 'd1'": true, "$iothub-message-source = 'telemetry'": true, "is_defined($iothub-interface-id)": false,
		"my-prop = 'x'": true, "MY-PROP='X' AND sensor-1 = 'y'": true, "is_defined(my-other)": false, "app.version = '2'": true,
	} {
		f := routedFleet(t, Routing{NoFallback: true, Routes: []Route{{Name: "r", Source: SourceTelemetry, Condition: condition, Endpoints: []string{"topic:r"}}}})
		f.exists("d1", "m1", "g1")
		if got := len(f.tell("d1", bag, "x", headers...)) == 1; got != want {
			t.Errorf("%s: %v, want %v", condition, got, want)
		}
	}
}

// A module's messages and events are routed by its own twin, which has nothing of
// its device's.
func TestModulesAreRoutedByTheirOwnTwin(t *testing.T) {
	f := routedFleet(t, Routing{NoFallback: true, Routes: []Route{
		{Name: "a", Source: SourceTelemetry, Condition: "$twin.tags.x = 'device'", Endpoints: []string{"topic:device"}},
		{Name: "b", Source: SourceTelemetry, Condition: "$twin.tags.x = 'module'", Endpoints: []string{"topic:module"}},
	}})
	f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
	f.module(device.KindIdentity, "d1", "m1", moduleChange(t, "d1", "m1", ""))
	f.module(device.KindIdentity, "d1", "m2", moduleChange(t, "d1", "m2", ""))
	f.apply(device.KindTwin, "d1", `{"tags":{"x":"device"}}`)
	f.module(device.KindTwin, "d1", "m1", `{"tags":{"x":"module"}}`)
	for module, want := range map[string]string{"": "device", "m1": "module", "m2": "", "gone": ""} {
		var headers []string
		if module != "" {
			headers = []string{device.HeaderModule, module}
		}
		if got := topics(f.tell("d1", "", "x", headers...)); got != want {
			t.Errorf("module %q: copies to %q, want %q", module, got, want)
		}
	}
}

// Events of modules have the names of devices; a condition that was written for the
// names of the first release goes on to see those.
func TestConditionsOnEventsOfModules(t *testing.T) {
	for condition, want := range map[string]string{
		"opType = 'createDeviceIdentity'": "d1 d1/m1", "opType = 'createDeviceIdentity' AND is_defined(moduleId)": "d1/m1",
		"opType = 'createModuleIdentity'": "d1/m1", "opType IN ['createDeviceIdentity', 'createModuleIdentity']": "d1 d1/m1",
		"iothub-message-schema = 'deviceLifecycleNotification' AND NOT is_defined(moduleId)": "d1",
		"iothub-message-schema = 'x' OR opType = 'deleteModuleIdentity'":                     "",
	} {
		f := routedFleet(t, Routing{Routes: []Route{{Name: "r", Source: SourceLifecycle, Condition: condition, Endpoints: []string{"events"}}}})
		f.apply(device.KindIdentity, "d1", change(t, "d1", "", 0))
		f.module(device.KindIdentity, "d1", "m1", moduleChange(t, "d1", "m1", ""))
		var who []string
		for _, e := range f.events() {
			who = append(who, strings.Fields(e)[3])
		}
		if got := strings.Join(who, " "); got != want {
			t.Errorf("%s: events of %q, want %q", condition, got, want)
		}
	}
}

// A device may give the time of creation as a property of its own, and it arrives
// under that name unless the system property is there, too. The prefixed name is always there.
func TestTheTimeOfCreationKeepsItsName(t *testing.T) {
	f := routedFleet(t, Routing{})
	for bag, want := range map[string]string{
		"iothub-creation-time-utc=a":           " iothub-creation-time-utc=a app:iothub-creation-time-utc=a ",
		"$.ctime=b":                            " iothub-creation-time-utc=b ",
		"$.ctime=b&iothub-creation-time-utc=a": " iothub-creation-time-utc=b app:iothub-creation-time-utc=a ",
		"dt-subject=c":                         " dt-subject=c app:dt-subject=c ",
		"iothub-interface-id=d":                " iothub-interface-id=d app:iothub-interface-id=d ",
	} {
		if got := f.tell("d1", bag, "x"); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: %q lacks %q", bag, got, want)
		}
	}
}

// A message is copied once more only where it was not committed: a replay makes
// no copies.
func TestReplayMakesNoCopies(t *testing.T) {
	f := newFleet(t)
	f.core.Suppress(true)
	if got := f.tell("d1", "", "x"); len(got) > 0 {
		t.Errorf("copies %q", got)
	}
	f.core.Suppress(false)
	if got := topics(f.tell("d1", "", "x")); got != "events" {
		t.Errorf("copies to %q after the replay", got)
	}
}

// A switch of routes is journaled with its position, once.
func TestSwitchOfRoutesIsJournaled(t *testing.T) {
	f := newFleet(t)
	f.tell("d1", "", "x")
	plan := &RoutingPlan{Routing: Routing{NoFallback: true}, Version: 3}
	for i, want := range []bool{true, false} {
		got, err := f.core.SwitchRoutes(plan)
		if err != nil || got != want {
			t.Fatalf("switch %d: %v, %v", i, got, err)
		}
	}
	j := f.core.Effects().Journal
	if len(j) != 1 || j[0].Kind != partition.EntryRoutes || j[0].Position != 1 || string(j[0].Payload) != fmt.Sprintf(`{"version":3,"hash":"%x"}`, plan.Hash()) {
		t.Fatalf("journal %+v", j)
	}
	if err := f.core.Replay(j[0]); err != nil {
		t.Error(err)
	}
	// A core that starts from that point goes on without a switch.
	f.open(1)
	if err := f.core.RestoreRoutes(plan, plan.Hash()); err != nil || f.core.RoutesHash() != plan.Hash() {
		t.Error("the plan of the checkpoint is not in force", err)
	}
	if got, err := f.core.SwitchRoutes(plan); got || err != nil {
		t.Errorf("switched to the same plan: %v, %v", got, err)
	}
}

// The copy of a message costs no allocation while no route is defined.
func TestFallbackDoesNotAllocate(t *testing.T) {
	f := newFleet(t)
	f.exists("device-1", "", "g")
	r := partition.Record{Arrival: partitiontest.Base, Key: []byte("device-1"), Value: []byte(`{"temperature":21.5}`), Headers: []partition.Header{
		{Key: device.HeaderKind, Value: []byte(device.KindTelemetry)}, {Key: device.HeaderAuth, Value: []byte("device;sas")}, {Key: device.HeaderGeneration, Value: []byte("g")},
		{Key: device.HeaderBag, Value: []byte("%24.ct=application%2Fjson&%24.ce=utf-8&a=b")},
	}}
	send := func() {
		if err := f.core.Apply(&r); err != nil {
			t.Fatal(err)
		}
	}
	for range 20_000 {
		send()
	}
	f.core.Effects().Reset()
	if n := testing.AllocsPerRun(10_000, send); n > 0 {
		t.Errorf("%v allocations a message", n)
	}
}

func BenchmarkFallback(b *testing.B) {
	f := newFleet(b)
	f.exists("device-1", "", "g")
	r := partition.Record{Arrival: partitiontest.Base, Key: []byte("device-1"), Value: []byte(`{"temperature":21.5,"humidity":40,"seq":123456}`), Headers: []partition.Header{
		{Key: device.HeaderKind, Value: []byte(device.KindTelemetry)}, {Key: device.HeaderAuth, Value: []byte("device;sas")}, {Key: device.HeaderGeneration, Value: []byte("g")},
		{Key: device.HeaderBag, Value: []byte("%24.ct=application%2Fjson&%24.ce=utf-8")},
	}}
	b.ReportAllocs()
	for i := range b.N {
		if err := f.core.Apply(&r); err != nil {
			b.Fatal(err)
		}
		if i%4096 == 0 {
			f.core.Effects().Reset()
		}
	}
}

// The example of docs/internals/formats/messages.md is what the core makes.
func TestMessagesPageExample(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/formats/messages.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(page), "## Example")
	bag := regexp.MustCompile("property bag `([^`]+)`").FindStringSubmatch(example)
	if bag == nil {
		t.Fatal("the example has no property bag")
	}
	var value, want string
	for _, line := range regexp.MustCompile(`(?m)^(key|value|header) +(\S+) *(.*)$`).FindAllStringSubmatch(example, -1) {
		switch line[1] {
		case "key":
			want = "events " + fmt.Sprintf("%q", line[2])
		case "value":
			value = line[2]
		case "header":
			want += " " + line[2] + "=" + line[3]
		}
	}
	f := newFleet(t)
	f.exists("d1", "", "638900000000000000")
	got := f.tell("d1", bag[1], value, device.HeaderAuth, "device;sas", device.HeaderGeneration, "638900000000000000")
	if len(got) != 1 || got[0] != want+" "+value {
		t.Errorf("copy %q\nthe page has %q", got, want+" "+value)
	}
}
