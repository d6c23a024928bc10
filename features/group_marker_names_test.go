package features

import (
	"fmt"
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
	}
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
	r.Must("PUT", "/pipelines/p", `{"query":"SELECT 'in-1' AS deviceId, note INTO [all-sites] FROM devices WHERE deviceId = 'pump'"}`)
	r.applyReaders("all-sites", `{"topic":"all-sites","when":"note IS NOT NULL"}`)
	r.Must("PUT", "/alarm-rules/noted", `{"when":"old = 1 AND note IS NOT NULL"}`)
	r.Must("PUT", "/dashboards/replaced", `{"panels":[{"kind":"table","sql":"SELECT note AS `+marker+` FROM [all-sites]"}]}`)
	r.addDevice(reused, "rome", marker)
	hubtest.Eventually(r.T, "the pipeline's first row", func() bool {
		r.Message(reused, fmt.Sprintf(`{"old":1,"note":%[1]q,"%[1]s_field":1}`, marker))
		_, answer := r.ask("admin", "GET topics/all-sites/records?from=start")
		return strings.Contains(answer, marker)
	})
	r.awaitText("admin", "GET alarms?rule=noted", marker)
	r.Must("POST", "/alarms/acknowledge", `{"rule":"noted","key":"pump","note":"`+marker+`"}`)
	r.Must("PUT", "/jobs/"+marker, twinJob(marker, "tags.site = 'rome'", marker))
	r.awaitJob(marker)
	r.plugs[reused].Subscribe(1, "pump/"+marker, marker+"/refused")
	publishAll(r.plugs[reused], true, "pump/old="+marker)
	r.flush()
}

// useNamesInside gives the names of useNamesOutside to things that the group can see.
func (r *markerRig) useNamesInside() {
	for _, path := range []string{"/sinks/replaced", "/alarm-rules/replaced", "/dashboards/replaced", "/pipelines/p", "/devices/pump", "/devices/pump-x509"} {
		r.Must("DELETE", path, "")
	}
	r.Must("PUT", "/pipelines/p", `{"query":"SELECT note INTO milan FROM devices WHERE deviceId = 'in-1'"}`)
	r.applyReaders("milan", `{"when":"t > 30"}`)
	r.Must("PUT", "/dashboards/replaced", `{"panels":[{"kind":"table","sql":"SELECT note FROM devices"}]}`)
	for _, id := range []string{reused, reused + "-x509"} {
		r.Device(id)
		r.Must("PATCH", "/twins/"+id, `{"tags":{"site":"milan"}}`)
	}
	r.Device(reused + "/m")
	r.Message(reused, `{"t":40,"note":"own"}`)
}

// limitToMilan creates a user who can read the devices and the topic of Milan.
func (r *markerRig) limitToMilan(role string) {
	r.Must("DELETE", "/users/a-"+role, "")
	user := fmt.Sprintf(`{"name":"a-%s","role":%[1]q,"devices":%q,"topics":["milan"]}`, role, inMilan)
	r.secrets[role] = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", user).Secret
	r.Must("POST", "/mqtt/rules", fmt.Sprintf(`{"user":"a-%s","subscribe":["#"]}`, role))
}

func TestANameThatIsUsedAgainDoesNotShowItsEarlierData(t *testing.T) {
	slowInParallel(t)
	r := newMarkerRig(t)
	// The viewer's session waits throughout. The operator can read all-sites at first, and is replaced later.
	r.limitToMilan("viewer")
	for _, role := range limitedRoles() {
		r.subscribe(wiretest.Hello{ID: "away", Persist: true}, role, "#").Leave()
	}
	r.useNamesOutside()
	for _, probe := range reusedProbes() {
		r.awaitText("admin", probe, marker)
	}

	r.useNamesInside()
	r.limitToMilan("operator")
	r.awaitText("viewer", "GET devices/pump/history?from=1h", "own")
	r.awaitText("viewer", "GET alarms?rule=hot", reused)
	r.awaitText("viewer", "GET alarms/events?rule=edited", reused)
	hubtest.Eventually(t, "the new row of the edited sink", func() bool {
		r.Message(insider, `{"note":"own"}`)
		_, answer := r.ask("viewer", "GET mqtt/topics")
		return strings.Contains(answer, "edited/own")
	})
	r.awaitText("viewer", "GET files", insider)

	if status, answer := r.ask("viewer", "GET devices/pump/history?from=2h&to=1h"); status != 200 {
		t.Errorf("a range before the device's creation gives %d %s", status, answer)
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
