package manifest

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"
)

const usualAgent = `{"$version":7,"schemaVersion":"1.1",
 "runtime":{"type":"docker","settings":{"registryCredentials":{"acr":{"username":"u","password":"hunter2","address":"registry.example.com"}}}},
 "systemModules":{"edgeAgent":{"type":"docker","settings":{"image":"agent:1"}},"edgeHub":{"type":"docker","status":"running","settings":{"image":"hub:1"}}},
 "modules":{"filter":{"type":"docker","status":"running","restartPolicy":"on-failure","env":{"LIMIT":{"value":"30"}},
                      "settings":{"image":"registry.example.com/filter:2","createOptions":"{\"HostConfig\":{\"Memory\":67108864}}"}},
            "stats":{"type":"pipeline","startupOrder":3,"settings":{"query":"SELECT 1"}},"gone":null}}`

const usualHub = `{"schemaVersion":"1.1","storeAndForwardConfiguration":{"timeToLiveSecs":7200,"storeLimits":{"maxSizeBytes":4096}},
 "routes":{"in":"FROM /messages/* WHERE NOT IS_DEFINED($connectionModuleId) INTO BrokeredEndpoint(\"/modules/filter/inputs/in\")",
           "hot":{"route":"FROM /messages/modules/filter/outputs/hot INTO $upstream","priority":0,"timeToLiveSecs":86400},
           "kept":{"Route":"FROM /* INTO $upstream","Priority":"9","timeToLiveSecs":-1}}}`

func withModule(module string) []byte {
	return []byte(`{"schemaVersion":"1.0","modules":{"m":` + module + `}}`)
}

func TestAgentDocument(t *testing.T) {
	a, err := ParseAgent([]byte(usualAgent))
	if err != nil {
		t.Fatal(err)
	}
	if len(a.Modules) != 2 || a.Modules[0].Name != "stats" || string(a.Modules[0].Settings) != `{"query":"SELECT 1"}` {
		t.Fatalf("modules: %+v", a.Modules)
	}
	got := a.Modules[1]
	got.Settings = nil
	want := Module{
		Name: "filter", Type: Docker, Status: Running, RestartPolicy: RestartOnFailure, PullPolicy: PullOnCreate, StartupOrder: LastStartupOrder,
		Env: []Variable{{"LIMIT", "30"}}, Image: "registry.example.com/filter:2", CreateOptions: json.RawMessage(`{"HostConfig":{"Memory":67108864}}`),
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
	if a.EdgeAgent.Image != "agent:1" || a.EdgeHub.Image != "hub:1" || Version([]byte(usualAgent)) != 7 {
		t.Errorf("system modules or version: %+v", a)
	}
	if r, ok := a.Registries.For(got.Image); !ok || r.Password != "hunter2" {
		t.Errorf("registry: %v", r)
	}
	if text := fmt.Sprintf("%v %+v %#v %s", a, a, a, encode(a)); strings.Contains(text, "hunter2") {
		t.Errorf("the password is printed: %s", text)
	}
}

func TestSpellingsOfOneModuleHaveOneFingerprint(t *testing.T) {
	fingerprint := func(module string) string {
		t.Helper()
		a, err := ParseAgent(withModule(module))
		if err != nil {
			t.Fatalf("%s: %v", module, err)
		}
		return a.Modules[0].Fingerprint()
	}
	const env = `"env":{"N":{"value":"30"},"B":{"value":"true"}}`
	want := fingerprint(`{"type":"docker","version":"1.0",` + env + `,"settings":{"image":"i","createOptions":"{\"A\":1,\"B\":2}"}}`)
	for _, same := range []string{
		`{"type":"docker","version":1.0,"env":{"N":{"value":30},"B":true},"settings":{"image":"i","createOptions":{"B":2,"A":1}}}`,
		`{"Type":"Docker","Version":"1.0","ENV":{"N":{"Value":"30"},"B":{"value":true}},"Settings":{"Image":"i","CreateOptions":"{\"A\"","createOptions02":"\"B\":2}","createoptions01":": 1,"}}`,
		`{"type":"docker","version":"1.0","status":"Stopped","restartPolicy":"OnFailure","startupOrder":"4","imagePullPolicy":"NEVER",` + env + `,"settings":{"image":"i","createOptions":{"A":1,"B":2}}}`,
	} {
		if fingerprint(same) != want {
			t.Errorf("another fingerprint: %s", same)
		}
	}
	for _, other := range []string{
		`{"type":"docker","version":"1.1",` + env + `,"settings":{"image":"i","createOptions":{"A":1,"B":2}}}`,
		`{"type":"docker","version":"1.0",` + env + `,"settings":{"image":"j","createOptions":{"A":1,"B":2}}}`,
		`{"type":"docker","version":"1.0",` + env + `,"settings":{"image":"i","createOptions":""}}`,
		`{"type":"docker","version":"1.0","settings":{"image":"i","createOptions":{"A":1,"B":2}}}`,
	} {
		if fingerprint(other) == want {
			t.Errorf("the same fingerprint: %s", other)
		}
	}
}

func TestBadAgentDocuments(t *testing.T) {
	for _, c := range []struct {
		doc  []byte
		code int
		text string
	}{
		{nil, 417, "no deployment"},
		{[]byte(`{"$version":3,"note":"x"}`), 417, "no deployment"},
		{[]byte(`[1]`), 400, "JSON object"},
		{[]byte(`{"schemaVersion":"2.0","modules":3}`), 412, `"2.0"`},
		{[]byte(`{"modules":{}}`), 412, "missing"},
		{[]byte(`{"schemaVersion":1.1,"modules":"x"}`), 400, "modules must be an object"},
		{[]byte(`{"schemaVersion":"1.1","modules":{"../x":{}}}`), 400, "a module name"},
		{[]byte(`{"schemaVersion":"1.1","modules":{"edgeHub":{}}}`), 400, "system module"},
		{[]byte(`{"schemaVersion":"1.1","modules":{"a":{"type":"process"},"A":{"type":"process"}}}`), 400, "only in case"},
		{withModule(`"x"`), 400, `module "m": a module must be an object`},
		{withModule(`{"settings":{"image":"i"}}`), 400, "type is missing"},
		{withModule(`{"type":"wasm"}`), 400, `type is "wasm"`},
		{withModule(`{"type":"docker"}`), 400, "settings.image is missing"},
		{withModule(`{"type":"docker","settings":{"image":"${MODULES.m}"}}`), 400, "placeholder"},
		{withModule(`{"type":"process","restartPolicy":"often"}`), 400, "restartPolicy"},
		{withModule(`{"type":"process","startupOrder":-1}`), 400, "startupOrder"},
		{withModule(`{"type":"process","env":{"A=B":{"value":"hunter2"}}}`), 400, "invalid variable"},
		{withModule(`{"type":"process","env":{"A":{"value":["hunter2"]}}}`), 400, "env.A.value"},
		{withModule(`{"type":"docker","settings":{"image":"i","createOptions":"{\"Env\":hunter2}"}}`), 400, "not valid JSON"},
		{withModule(`{"type":"docker","settings":{"image":"i","createOptions":"{} {}"}}`), 400, "not valid JSON"},
		{withModule(`{"type":"docker","settings":{"image":"i","createOptions":"[]"}}`), 400, "JSON object"},
		{withModule(`{"type":"docker","settings":{"image":"i","createOptions":"{","createOptions02":"}"}}`), 400, "createOptions01 is missing"},
	} {
		_, err := ParseAgent(c.doc)
		if Code(err) != c.code || !strings.Contains(err.Error(), c.text) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %d %v, want %d and %q", c.doc, Code(err), err, c.code, c.text)
		}
	}
}

func TestRegistryOfAnImage(t *testing.T) {
	all := Registries{{Name: "hub", Address: "https://index.docker.io/v1/"}, {Name: "local", Address: "LOCALHOST:5000"}, {Name: "own", Address: "r.example.com/team"}}
	for image, want := range map[string]string{
		"alpine:3": "hub", "me/app": "hub", "docker.io/me/app": "hub", "localhost:5000/a": "local", "r.example.com/a/b:1": "own",
		"r.example.com.example.org/a": "", "localhost/a": "", "Host/a": "",
	} {
		if r, _ := all.For(image); r.Name != want {
			t.Errorf("%s: got %q, want %q", image, r.Name, want)
		}
	}
}

func TestHubDocument(t *testing.T) {
	got, err := ParseHub([]byte(usualHub))
	want := Hub{SchemaVersion: "1.1", TTL: 2 * time.Hour, MaxStoreBytes: 4096, Routes: []Route{
		{Name: "hot", Source: Source{Modules: true, Module: "filter", NeedsOutput: true, Output: "hot"}, TTL: 24 * time.Hour},
		{Name: "in", Source: Source{Devices: true, Modules: true}, Condition: "NOT IS_DEFINED($connectionModuleId)", Sink: Sink{"filter", "in"}, Priority: DefaultPriority, TTL: 2 * time.Hour},
		{Name: "kept", Source: Source{Devices: true, Modules: true, TwinChanges: true}, Priority: 9},
	}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
	for doc, want := range map[string]string{
		`{}`:                      "417 no deployment",
		`{"schemaVersion":"3.0"}`: "412 the schemaVersion",
		`{"schemaVersion":"1.0","routes":{"r":7}}`:                                                `400 route "r": a route must be`,
		`{"schemaVersion":"1.1","routes":{"r":{"route":"FROM /* INTO $upstream","priority":10}}}`: `400 route "r": priority`,
		`{"schemaVersion":"1.1","storeAndForwardConfiguration":{"timeToLiveSecs":"long"}}`:        "400 storeAndForwardConfiguration.timeToLiveSecs",
	} {
		if _, err := ParseHub([]byte(doc)); !strings.HasPrefix(fmt.Sprint(Code(err), " ", err), want) {
			t.Errorf("%s: got %d %v, want %s", doc, Code(err), err, want)
		}
	}
}

func TestExampleHasAllThreeTypes(t *testing.T) {
	text, err := os.ReadFile("../../examples/edge/deployment.json")
	var example struct {
		ModulesContent map[string]map[string]json.RawMessage
	}
	if err != nil || json.Unmarshal(text, &example) != nil {
		t.Fatalf("cannot read the example: %v", err)
	}
	a, agentErr := ParseAgent(example.ModulesContent[AgentID]["properties.desired"])
	h, hubErr := ParseHub(example.ModulesContent[HubID]["properties.desired"])
	var types []Type
	for _, m := range a.Modules {
		types = append(types, m.Type)
	}
	if fmt.Sprint(types) != "[docker pipeline process]" || len(h.Routes) == 0 {
		t.Errorf("types %v, routes %v: %v, %v", types, h.Routes, agentErr, hubErr)
	}
}

func TestRouteText(t *testing.T) {
	for text, want := range map[string]string{
		"select * from /Messages/* into $Upstream;":                                       "|$upstream",
		"FROM /messages WHERE a = ' INTO $upstream' INTO $upstream":                       "a = ' INTO $upstream'|$upstream",
		"FROM /messages/*\n WHERE(a=1)INTO BrokeredEndpoint ( '/modules/m/inputs/into' )": `(a=1)|BrokeredEndpoint("/modules/m/inputs/into")`,
		`FROM /* WHERE pinto INTO brokeredendpoint("/modules/M/inputs/In")`:               `pinto|BrokeredEndpoint("/modules/M/inputs/In")`,
		"FROM /messages/*":                                      "cannot read",
		"FROM /* WHERE INTO $upstream":                          "the condition",
		"FROM /devices/* INTO $upstream":                        "unknown source",
		"FROM /messages/modules/*/outputs INTO $upstream":       "unknown source",
		"FROM /* INTO cloud":                                    "unknown sink",
		`FROM /* INTO BrokeredEndpoint("/modules/../inputs/i")`: "the sink names",
	} {
		r, err := ParseRoute(text)
		got := r.Condition + "|" + r.Sink.String()
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestSourcesArePrefixes(t *testing.T) {
	senders := [][2]string{{"", ""}, {"m", ""}, {"m", "o"}, {"m", "other"}, {"mm", "o"}}
	for text, want := range map[string]string{
		"/*": "yyyyy", "/messages": "yyyyy", "/messages/modules/*": "-yyyy", "/messages/modules/M": "-yyy-", "/messages/modules/m/*": "-yyy-",
		"/messages/modules/m/outputs/*": "--yy-", "/messages/modules/m/outputs/O": "--y--", "/twinChangeNotifications": "-----",
	} {
		s, err := parseSource(text)
		got := ""
		for _, sender := range senders {
			got += map[bool]string{true: "y", false: "-"}[s.Matches(sender[0], sender[1])]
		}
		if err != nil || got != want {
			t.Errorf("%s: got %s, %v, want %s", text, got, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(usualAgent))
	f.Add([]byte(usualHub))
	f.Add(withModule(`{"type":"docker","settings":{"image":"i","createOptions":"{\"A\"","createOptions01":":1}"}}`))
	f.Fuzz(func(t *testing.T, doc []byte) {
		a, agentErr := ParseAgent(doc)
		h, hubErr := ParseHub(doc)
		if Code(agentErr) == CodeFailed || Code(hubErr) == CodeFailed {
			t.Fatalf("an error has no code: %v, %v", agentErr, hubErr)
		}
		if again, err := ParseAgent(doc); !reflect.DeepEqual(a, again) || !reflect.DeepEqual(agentErr, err) {
			t.Fatalf("the result depends on more than the input: %v, %v", agentErr, err)
		}
		for _, m := range a.Modules {
			if strings.ContainsAny(m.Name, "/. ") || !json.Valid(m.Settings) || m.Type == Docker && !json.Valid(m.CreateOptions) {
				t.Fatalf("invalid module %+v", m)
			}
		}
		for _, r := range h.Routes {
			if sink, err := parseSink(r.Sink.String()); err != nil || sink != r.Sink || r.Priority < 0 || r.Priority > DefaultPriority || r.TTL < 0 {
				t.Fatalf("invalid route %+v: %v", r, err)
			}
		}
	})
}

// Matches reports whether the source selects telemetry from a module and output. The module is ""
// for a device, and the output is "" for a message that names none.
func (s Source) Matches(module, output string) bool {
	if module == "" {
		return s.Devices
	}
	return s.Modules && (s.Module == "" || strings.EqualFold(s.Module, module)) &&
		(!s.NeedsOutput || output != "") && (s.Output == "" || strings.EqualFold(s.Output, output))
}
