package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// reused is the ID of a device outside the group, and later of a device in the group.
const reused = "pump"

// reusedProbes read what is stored under the names that are used again. Each shows the marker to an admin.
func reusedProbes() []string {
	return []string{
		"GET devices/pump/history?from=1h", "GET devices/pump/history/chart?from=1h", "GET devices/pump/events", "GET twins/pump/history",
		"GET topics/gemello.device-log/records?from=start&key=pump", "GET topics/devices/fields", "GET files?prefix=pump/", "GET refusals",
		`POST sql {"query":"SELECT note FROM devices","from":"1h"}`, "POST dashboards/plant/data {}",
		"GET alarms?all=true&rule=noted", "GET alarms/events?rule=noted", "GET alarms/events?rule=edited", "GET alarms/events?rule=replaced",
		"GET mqtt/topics?filter=pump/%23", "GET mqtt/topics?filter=edited/%23", "GET mqtt/topics?filter=replaced/%23", "GET mqtt/messages?position=0",
		"GET mqtt/clients", "GET dashboards/replaced", "GET topics/all-sites/records?from=start", `POST query {"query":"SELECT * FROM devices.jobs"}`,
		"GET topics/report/records?from=start", `POST sql {"query":"SELECT note FROM report","from":"1h"}`,
		"GET mqtt/topics?filter=report/%23", "GET configurations/again", "GET routing", "GET enrollments/again", "GET enrollment-groups/again",
		"GET updates/again/1", "GET mqtt/rules", "GET jobs/taken", "GET campaigns/taken", "GET twins/pump", "GET twins/pump/modules/m",
		"GET types/again", "GET mqtt/sensors/again",
	}
}

// namedThing is something that the test stores with the marker, deletes, and stores again without the marker.
type namedThing struct{ method, path, body, deletePath string }

// namedThings returns things that contain a text, and concern the devices of a site. A thing can depend
// on those before it.
func namedThings(site, text string) []namedThing {
	fill := strings.NewReplacer("SITE", site, "TEXT", text).Replace
	put := func(path, body string) namedThing {
		return namedThing{"PUT", fill(path), fill(body), strings.Split(path, "?")[0]}
	}
	routing := func(kind, item string) namedThing {
		return namedThing{"PATCH", "/routing", fmt.Sprintf(`{%q:[%s]}`, kind, fill(item)), "/routing/" + kind + "/again"}
	}
	const enrollment = `{"attestation":{"type":"symmetricKey"},"initialTwin":{"tags":{"note":"TEXT"}}}`
	return []namedThing{
		{"PUT", "/topics/report", `{"history":"1d"}`, "/topics/report?force=true"},
		put("/pipelines/report", `{"query":"SELECT note INTO report FROM devices WHERE note = 'TEXT'"}`),
		put("/sinks/report", `{"topic":"report","mqtt":"report/{{note}}","retain":true}`),
		put("/configurations/again", `{"targetCondition":"tags.site = 'SITE'","content":{"deviceContent":{"properties.desired.wifi":"TEXT"}}}`),
		put("/enrollments/again", enrollment),
		put("/enrollment-groups/again", enrollment),
		put("/updates/again/1?fileName=TEXT.swu", "TEXT"),
		put("/types/again", `{"description":"TEXT","devices":"tags.site = 'SITE'","fields":[{"name":"level","type":"number"}]}`),
		put("/mqtt/logins/again", `{"password":"TEXT"}`),
		put("/mqtt/sensors/again", `{"via":"in-1","template":"TEXT/sensors/{deviceId}"}`),
		put("/indexes/tags.site", ""),
		put("/policies/again", `{"permissions":["RegistryRead"]}`),
		routing("webhooks", `{"name":"again","url":"https://TEXT.invalid/"}`), // no route uses it
		routing("routes", `{"name":"again","condition":"$twin.tags.site = 'SITE'","endpoints":["events"]}`),
		routing("enrichments", `{"key":"again","value":"TEXT","endpoints":["events"]}`),
	}
}

func (r *markerRig) storeNamedThings(site, text string) {
	for _, thing := range namedThings(site, text) {
		r.Must(thing.method, thing.path, thing.body)
	}
}

// wantEveryKindToBeReused fails if the admin API can delete a kind of named thing that the test lacks.
func (r *markerRig) wantEveryKindToBeReused() {
	paths := []string{
		"/devices/", "/users/", "/alarm-rules/", "/dashboards/", "/mqtt/rules/", // the test has steps for these
		"/sql/queries/",                                       // a query has a random ID, which is never used again
		"/history/imports/",                                   // closed to limited users; see TestALimitedUserSeesOnlyTheImportsOfThePresentDevice
		"/history/corrections/",                               // a correction has a random ID, and is closed to limited users
		"/problems/",                                          // a dismissal ends with its problem, and is closed to limited users
		"/files/",                                             // a file is named after its device
		"/cluster/nodes/", "/linked-hubs/", "/registrations/", // closed to limited users, and need another party
	}
	for _, thing := range namedThings("", "") {
		paths = append(paths, thing.deletePath)
	}
	for _, o := range r.operations() {
		kind, _, named := strings.Cut("/"+o.path, "{")
		if o.method == "DELETE" && named && !slices.ContainsFunc(paths, func(path string) bool { return strings.HasPrefix(path, kind) }) {
			r.T.Errorf("the test never uses a name of %s again; add the kind to namedThings", o.path)
		}
	}
}

// allowReused returns the ID of an MQTT rule for the reused device. Equal rules have the same ID.
func (r *markerRig) allowReused(topic string) string {
	return wiretest.AnswerOf[struct{ ID string }](r.Node, "POST", "/mqtt/rules", fmt.Sprintf(`{"device":%q,"publish":[%q]}`, reused, topic)).ID
}

func (r *markerRig) awaitText(role, request, text string) {
	r.T.Helper()
	hubtest.Eventually(r.T, text+" in the answer to "+request, func() bool {
		_, answer := r.ask(role, request)
		return strings.Contains(answer, text)
	})
}

// applyReaders creates or edits two sinks and two rules.
func (r *markerRig) applyReaders(sinkTopic, rule string) {
	for _, name := range []string{"edited", "replaced"} {
		r.Must("PUT", "/sinks/"+name, fmt.Sprintf(`{"topic":%q,"mqtt":"%s/{{note}}","retain":true}`, sinkTopic, name))
		r.Must("PUT", "/alarm-rules/"+name, rule)
	}
}

// useNamesOutside stores the marker under names that do not contain it.
func (r *markerRig) useNamesOutside() {
	r.storeNamedThings("rome", marker)
	r.Must("PUT", "/pipelines/p", `{"query":"SELECT 'in-1' AS deviceId, note INTO [all-sites] FROM devices WHERE deviceId = 'pump'"}`)
	r.applyReaders("all-sites", `{"topic":"all-sites","when":"note IS NOT NULL"}`)
	r.Must("PUT", "/alarm-rules/noted", `{"when":"old = 1 AND note IS NOT NULL"}`)
	r.Must("PUT", "/dashboards/replaced", `{"audience":["everyone"],"panels":[{"kind":"table","sql":"SELECT note AS `+marker+` FROM [all-sites]"}]}`)
	r.addDevice(reused, "rome", marker)
	hubtest.Eventually(r.T, "the first rows of the pipelines", func() bool {
		r.Message(reused, fmt.Sprintf(`{"old":1,"note":%[1]q,"%[1]s_field":1}`, marker))
		_, answer := r.ask("admin", "GET topics/all-sites/records?from=start")
		_, retained := r.ask("admin", "GET mqtt/topics?filter=report/%23")
		return strings.Contains(answer, marker) && strings.Contains(retained, marker)
	})
	r.awaitText("admin", "GET alarms?rule=noted", marker)
	r.Must("POST", "/alarms/acknowledge", `{"rule":"noted","key":"pump","note":"`+marker+`"}`)
	r.Must("PUT", "/jobs/"+marker, twinJob(marker, "tags.site = 'rome'", marker))
	r.awaitJob(marker)
	r.Must("PUT", "/jobs/taken", twinJob("taken", "tags.site = 'rome'", marker))
	r.awaitJob("taken")
	r.Must("PUT", "/campaigns/taken", `{"update":"fw:2.0","where":"tags.`+marker+` = '`+marker+`'","stages":"100%"}`)
	r.awaitText("admin", "GET twins/pump", "gemelloUpdate")
	r.awaitText("admin", "GET twins/pump", "wifi")
	r.Must("POST", "/campaigns/taken/cancel", "")
	r.allowReused(marker + "/allowed")
	r.plugs[reused].Subscribe(1, "pump/"+marker, marker+"/refused")
	publishAll(r.plugs[reused], true, "pump/old="+marker)
	r.flush()
}

// useNamesInside gives the names of useNamesOutside to things that the group can see.
func (r *markerRig) useNamesInside() {
	r.Must("DELETE", "/mqtt/rules/"+r.allowReused("shared"), "")
	for _, thing := range slices.Backward(namedThings("", "")) {
		r.Must("DELETE", thing.deletePath, "")
	}
	for _, path := range []string{"/sinks/replaced", "/alarm-rules/replaced", "/dashboards/replaced", "/pipelines/p", "/devices/pump", "/devices/pump-x509"} {
		r.Must("DELETE", path, "")
	}
	r.Must("PUT", "/pipelines/p", `{"query":"SELECT note INTO milan FROM devices WHERE deviceId = 'in-1'"}`)
	r.applyReaders("milan", `{"when":"t > 30"}`)
	r.Must("PUT", "/dashboards/replaced", `{"audience":["everyone"],"panels":[{"kind":"table","sql":"SELECT note FROM devices"}]}`)
	for _, id := range []string{reused, reused + "-x509"} {
		r.Device(id)
		r.Must("PATCH", "/twins/"+id, `{"tags":{"site":"milan"}}`)
	}
	r.Device(reused + "/m")
	r.allowReused("shared")
	r.storeNamedThings("milan", "own")
	r.Message(reused, `{"t":40,"note":"own"}`)
}

// limitToMilan creates a user who can read the devices of Milan, and a JSON list of topics.
func (r *markerRig) limitToMilan(role, topics string) {
	r.Must("DELETE", "/users/a-"+role, "")
	user := fmt.Sprintf(`{"name":"a-%s","role":%[1]q,"devices":%q,"topics":%s}`, role, inMilan, topics)
	r.secrets[role] = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", user).Secret
	r.Must("POST", "/mqtt/rules", fmt.Sprintf(`{"user":"a-%s","subscribe":["#"]}`, role))
}

func TestANameThatIsUsedAgainDoesNotShowItsEarlierData(t *testing.T) {
	slowInParallel(t)
	r := newMarkerRig(t)
	r.wantEveryKindToBeReused()
	// The viewer's session waits throughout. The operator can read all-sites at first, and is replaced later.
	r.limitToMilan("viewer", `["milan"]`)
	for _, role := range limitedRoles() {
		r.subscribe(wiretest.Hello{ID: "away", Persist: true}, role, "#").Leave()
	}
	r.useNamesOutside()
	for _, probe := range reusedProbes() {
		r.awaitText("admin", probe, marker)
	}

	r.useNamesInside()
	r.limitToMilan("operator", `["milan","report"]`)
	r.awaitText("viewer", "GET devices/pump/history?from=1h", "own")
	r.awaitText("viewer", "GET alarms?rule=hot", reused)
	r.awaitText("viewer", "GET alarms/events?rule=edited", reused)
	hubtest.Eventually(t, "the new rows of the sinks", func() bool {
		r.Message(insider, `{"note":"own"}`)
		_, answer := r.ask("viewer", "GET mqtt/topics")
		_, report := r.ask("operator", "GET mqtt/topics?filter=report/%23")
		return strings.Contains(answer, "edited/own") && strings.Contains(report, "report/own")
	})
	r.awaitText("viewer", "GET files", insider)

	if status, answer := r.ask("viewer", "GET devices/pump/history?from=2h&to=1h"); status != 200 {
		t.Errorf("a range before the device's creation gives %d %s", status, answer)
	}
	// Jobs and campaigns cannot be deleted, so their names stay taken after they have ended.
	for _, request := range []string{"PUT jobs/taken " + twinJob("taken", anyDevice, "own"), `PUT campaigns/taken {"update":"fw:2.0","where":"*"}`} {
		status, answer := r.ask("operator", request)
		if r.wantNoMarker("operator", request, answer); status != 409 {
			t.Errorf("%s gives %d %s", request, status, answer)
		}
	}
	r.readEverything()
	probes := append(reusedProbes(), "POST dashboards/replaced/data {}", `POST alarms/acknowledge {"rule":"noted","key":"pump"}`)
	for _, probe := range deviceProbes() {
		if strings.HasPrefix(probe, "GET") {
			probes = append(probes, strings.Replace(probe, "/ID", "/"+reused, 1))
		}
	}
	var subscribers []subscriber
	for _, role := range limitedRoles() {
		for _, probe := range probes {
			_, answer := r.ask(role, probe)
			r.wantNoMarker(role, probe, answer)
		}
		subscribers = append(subscribers, r.subscribe(wiretest.Hello{ID: "late"}, role, "#"))
	}
	away := wiretest.Hello{ID: "away", Persist: true}
	subscribers = append(subscribers, r.subscribe(away, "viewer"), r.subscribe(away, "operator", "+/last"))
	publishAll(r.plug(reused), false, "pump/last="+lastWords)
	for _, s := range subscribers {
		for m := s.Received(); m.Body != lastWords; m = s.Received() {
			r.wantNoMarker(s.role, "the MQTT client "+s.ID, m.Topic+" "+m.Body)
		}
	}
}

func TestTheEndedRowsOfAnEarlierDeviceStayHidden(t *testing.T) {
	r := newSiteRig(t)
	r.Must("PUT", "/updates/fw/2?fileName=fw.swu", "an image")
	r.want(200, "PUT /jobs/j "+twinJob("j", anyDevice, "x"))
	r.await("GET /jobs/j", `"succeededCount":2`)
	r.want(200, `PUT /campaigns/c {"update":"fw:2","where":"*","stages":"100%"}`)
	r.await("GET /campaigns/c/rows?status=offered", "milan-1", "milan-2")
	r.want(200, "POST /campaigns/c/cancel")
	requests := []string{"GET /campaigns/c/rows?status=cancelled", `POST /query {"query":"SELECT * FROM devices.jobs"}`}
	for _, request := range requests {
		r.await(request, "milan-1", "milan-2")
	}

	r.Must("DELETE", "/devices/milan-1", "")
	r.Device("milan-1")
	r.move("milan-1", "milan")
	for _, request := range requests {
		r.want(200, request, "!milan-1", "milan-2")
	}
}
