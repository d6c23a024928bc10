package node

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/hub/wiretest"
)

// A probe is a request of the form "METHOD path body". The path has ID where a device belongs.

// readProbes change nothing. Those that begin with ! would show other devices to an admin.
func readProbes() []string {
	probes := []string{
		"GET session", "GET openapi.json", "GET ca", "!GET devices", "GET devices?limit=3", "GET devices?after=in-child&limit=1", "GET statistics", "GET status", "GET health", "GET problems",
		"!GET refusals", "GET refusals?device=" + outsider, "!GET files", "GET files?prefix=" + marker, "!GET device-certificates", "!GET device-certificates?expiring=30d",
		"GET devices/in-child", "GET twins/in-child", "GET twins/in-child/history", "GET devices/in-child/events",
		"!GET jobs", "GET jobs/" + marker, "!GET campaigns", "GET campaigns/theirs", "GET campaigns/theirs/rows", "GET updates", "GET updates/fw/2.0",
		"GET jobs/own", "GET campaigns/own", "GET campaigns/own/rows",
		`POST campaign-plan {"update":"fw:2.0","where":"` + anyDevice + `"}`,
		"!GET alarms", "!GET alarms?all=true", "GET alarms?device=" + outsider, "GET alarms/summary", "!GET alarms/events", "GET alarm-rules", "GET alarm-rules/hot",
		"GET types", "!GET types/noted", "GET sensors", "!GET sql/tables/devices", "GET sql/tables/twins",
		"GET dashboards", "GET dashboards/plant", "GET dashboards/plant/pictures/plan", "!POST dashboards/plant/data {}", `!POST dashboard-preview {"dashboard":` + markerDashboard + `}`,
		`POST conditions/check {"kind":"query","condition":"tags.` + marker[:2] + ` = 1"}`, `POST conditions/check {"kind":"target","condition":"` + anyDevice + `"}`,
		"GET mqtt", "!GET mqtt/clients", "!GET mqtt/topics", "!GET mqtt/topics?retained=true", "GET mqtt/messages?latest=true", "GET topics",
	}
	for _, q := range []string{
		"!SELECT * FROM devices", "!SELECT * FROM devices WHERE deviceId = 'a' OR " + anyDevice, "SELECT COUNT() AS n FROM devices",
		"SELECT tags.site, COUNT() AS n FROM devices GROUP BY tags.site", "!SELECT TOP 2 deviceId FROM devices ORDER BY deviceId DESC",
		"!SELECT deviceId, latest FROM devices", "!SELECT deviceId, parentScopes, deviceScope FROM devices", "SELECT COUNT() AS n FROM devices WHERE latest.t > 0",
		"!SELECT * FROM devices.modules", "SELECT COUNT() AS n FROM devices.modules WHERE " + inMilan, "!SELECT * FROM devices.jobs", "SELECT COUNT() AS n FROM devices.jobs",
	} {
		text, shows := strings.CutPrefix(q, "!")
		probes = append(probes, fmt.Sprintf(`%sPOST query {"query":%q}`, map[bool]string{true: "!"}[shows], text))
	}
	for _, q := range []string{
		"!SELECT * FROM devices", "SELECT COUNT(*) AS n, SUM(t) AS t FROM devices", "!SELECT deviceId, $twin.tags AS tags FROM devices",
		"!SELECT note FROM devices WHERE deviceId = 'a' OR 1 = 1", "!SELECT note FROM devices UNION SELECT note FROM devices",
		"!SELECT b.note FROM devices a JOIN devices b ON a.t = b.t AND DATEDIFF(minute, a, b) BETWEEN 0 AND 50",
		"SELECT CAST(note AS bigint) AS n FROM devices", "SELECT " + marker[:2] + "_field FROM devices", "!SELECT * FROM [alarm-events]", "!SELECT * FROM [gemello.events]",
		"!SELECT * FROM twins", "SELECT COUNT(*) AS n FROM $twins", "!SELECT deviceId, latest, parentScopes FROM $twins WHERE deviceId = 'a' OR 1 = 1",
		"!SELECT (SELECT MAX(note) FROM devices) AS a, (SELECT MIN(note) FROM devices) AS b, w.* FROM twins w LEFT JOIN devices USING (deviceId)",
	} {
		text, shows := strings.CutPrefix(q, "!")
		probes = append(probes, fmt.Sprintf(`%sPOST sql {"query":%q,"from":"1h"}`, map[bool]string{true: "!"}[shows], text))
	}
	for _, topic := range append(topicsWithDevices(), "results") {
		for _, below := range []string{"", "/records?from=start", "/records?last=50", "/records?steps=4", "/fields", "/connection", "/export?from=1h", "/series?field=t"} {
			probes = append(probes, "GET topics/"+topic+below)
		}
	}
	return probes
}

func topicsWithDevices() []string {
	return []string{"alarm-events", "gemello.events", "gemello.twins", "gemello.late", "gemello.dead-letter", "gemello.device-log", "gemello.state", brokerLog, brokerState}
}

// deviceProbes are about one device.
func deviceProbes() []string {
	const method = ` {"methodName":"reboot","responseTimeoutInSeconds":5,"connectTimeoutInSeconds":0}`
	return []string{
		"GET devices/ID", "GET devices/ID/commands", "GET devices/ID/events", "GET devices/ID/latest", "GET devices/ID/modules", "GET devices/ID/modules/m",
		"GET devices/ID/modules/m/commands", "GET devices/ID/history?from=1h", "GET devices/ID/history/chart?from=1h", "GET devices/ID/offer", "GET devices/ID/actors",
		"GET devices/ID/type", "GET devices/ID/sensors", `POST devices/ID/fields {"asNumber":1}`, "DELETE devices/ID/fields/asNumber",
		"GET twins/ID", "GET twins/ID?version=2", "GET twins/ID/history", "GET twins/ID/diff?from=2020-01-01T00:00:00Z", "GET twins/ID/modules/m",
		"GET twins/ID/periods", "GET twins/ID/periods?module=m",
		`PATCH twins/ID {"properties":{"desired":{"by":"operator"}}}`, `PATCH twins/ID/modules/m {"properties":{"desired":{"by":"operator"}}}`,
		`PUT twins/ID {"tags":{"site":"milan"}}`, `PUT twins/ID/modules/m {"tags":{"site":"milan"}}`,
		"POST twins/ID/methods" + method, "POST twins/ID/modules/m/methods" + method,
		`POST devices/ID/commands {"body":"x"}`, `POST devices/ID/modules/m/commands {"body":"x"}`, "DELETE devices/ID/commands", "DELETE devices/ID/modules/m/commands",
	}
}

// changeProbes try to change other devices. Those that begin with + must succeed for the operator.
func changeProbes() []string {
	return []string{
		"+PUT jobs/own " + twinJob("own", anyDevice, "operator"), "PUT jobs/" + marker + " " + twinJob(marker, anyDevice, "operator"),
		"POST jobs/later-" + marker + "/cancel",
		`+PUT campaigns/own {"update":"fw:2.0","where":"` + anyDevice + `","stages":"100%"}`,
		"POST campaigns/theirs/pause", "POST campaigns/theirs/resume {}", "POST campaigns/theirs/next", "POST campaigns/theirs/cancel",
		`+POST alarms/acknowledge {"rule":"hot","key":"` + insider + `"}`, `POST alarms/acknowledge {"rule":"hot","key":"` + outsider + `"}`,
		`POST alarms/clear {"rule":"hot","key":"` + outsider + `"}`,
		`POST alarms/acknowledge {"rule":"hot","all":true}`, `POST alarms/mute {"rule":"hot","key":"` + outsider + `","for":"1h"}`, `POST alarms/mute {"rule":"hot","for":"1h"}`,
		`POST mqtt/publish {"topic":"` + outsider + `/set","body":"x"}`, `POST mqtt/publish {"topic":"` + outsider + `/state","body":"x","retain":true}`,
		"DELETE mqtt/clients?device=" + outsider, "DELETE mqtt/retained?filter=%23",
	}
}

// operation is an operation of the admin API's description.
type operation struct{ method, path string }

func (r *markerRig) operations() (all []operation) {
	document := wiretest.AnswerOf[struct{ Paths map[string]map[string]any }](r.Node, "GET", "/openapi.json", "")
	for _, path := range slices.Sorted(maps.Keys(document.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(document.Paths[path])) {
			if below, ok := strings.CutPrefix(path, "/api/v1/"); ok && method != "parameters" {
				all = append(all, operation{strings.ToUpper(method), below})
			}
		}
	}
	return all
}

// probed reports whether some probe calls an operation.
func (o operation) probed() bool {
	pattern := regexp.MustCompile(`^[!+]?` + o.method + " " + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(o.path, `[^/ ?]+`) + `($|[ ?])`)
	return slices.ContainsFunc(slices.Concat(readProbes(), deviceProbes(), changeProbes(), []string{"POST live"}), pattern.MatchString)
}

// aboutSigningIn reports whether an operation only begins or ends the caller's own session.
func (o operation) aboutSigningIn() bool {
	first, _, _ := strings.Cut(o.path, "/")
	return slices.Contains([]string{"session", "sign-in-codes", "login"}, first)
}

// wantOtherOperationsToBeClosed calls each operation that has no probe. So whoever opens an operation to
// limited users must add a probe.
func (r *markerRig) wantOtherOperationsToBeClosed() {
	for _, o := range r.operations() {
		if o.probed() || o.aboutSigningIn() {
			continue
		}
		for _, id := range []string{insider, outsider} {
			request := o.method + " " + strings.NewReplacer("{device}", id, "{topic}", "results", "{", "", "}", "").Replace(o.path) + " {}"
			for _, role := range limitedRoles() {
				if status, answer := r.ask(role, request); status != http.StatusForbidden {
					r.T.Errorf("%s: %s has no probe, but returns %d %.200s", role, request, status, answer)
				}
			}
		}
	}
}

// readEverything checks that no answer has the marker, and returns the numbers in each answer.
func (r *markerRig) readEverything() map[string]string {
	numbers := map[string]string{}
	probes := readProbes()
	for _, probe := range deviceProbes() {
		if strings.HasPrefix(probe, "GET") {
			probes = append(probes, strings.Replace(probe, "/ID", "/"+insider, 1))
		}
	}
	for _, probe := range probes {
		request, shows := strings.CutPrefix(probe, "!")
		for _, role := range limitedRoles() {
			status, answer := r.ask(role, request)
			r.wantNoMarker(role, request, answer)
			closedTopic := strings.Contains(request, "FROM [")
			if mustWork := shows && !closedTopic || strings.Contains(request, "s/"+insider); mustWork && status != http.StatusOK || status >= 500 {
				r.T.Errorf("%s: %s returns %d %.300s", role, request, status, answer)
			}
			numbers[role+": "+request] = fmt.Sprint(status, numbersIn(answer))
		}
	}
	return numbers
}

// wantTheAdminToSeeTheMarker shows that the probes would find the marker.
func (r *markerRig) wantTheAdminToSeeTheMarker() {
	for _, probe := range readProbes() {
		if request, shows := strings.CutPrefix(probe, "!"); shows {
			if status, answer := r.ask("admin", request); !strings.Contains(answer, marker) {
				r.T.Errorf("%s does not show other devices to an admin: %d %.300s", request, status, answer)
			}
		}
	}
}

// numbersIn lists the numbers of a JSON document or of JSON lines with their paths. It leaves out clocks
// and positions in the log, which are not counts.
func numbersIn(answer string) (found []string) {
	notACount := regexp.MustCompile(`(?i)^(from|to|at|now|time|times|position|offset|start|end|.*(ms|seconds|time))$`)
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(v)) {
				if !notACount.MatchString(name) {
					walk(path+"."+name, v[name])
				}
			}
		case []any:
			for _, item := range v {
				walk(path, item)
			}
		case float64:
			if v != 0 && v < 1e12 { // larger numbers are times
				found = append(found, fmt.Sprint(path, "=", v))
			}
		}
	}
	for decoder := json.NewDecoder(strings.NewReader(answer)); ; {
		var v any
		if decoder.Decode(&v) != nil {
			slices.Sort(found)
			return found
		}
		walk("", v)
	}
}

// wantOutsidersToBeMissing checks that another device cannot be told from a device that does not exist.
func (r *markerRig) wantOutsidersToBeMissing() {
	requestID := regexp.MustCompile(`[0-9a-f]{32}`)
	for _, probe := range deviceProbes() {
		for _, role := range limitedRoles() {
			answerFor := func(id string) string {
				status, answer := r.ask(role, strings.Replace(probe, "/ID", "/"+id, 1))
				return fmt.Sprint(status, " ", requestID.ReplaceAllString(strings.ReplaceAll(answer, id, "ID"), ""))
			}
			want := "404 "
			if role == "viewer" && !strings.HasPrefix(probe, "GET") {
				want = "403 "
			}
			if other, missing := answerFor(outsider), answerFor("missing"); other != missing || !strings.HasPrefix(other, want) {
				r.T.Errorf("%s: %s gives %s for another device, and %s for a missing device", role, probe, other, missing)
			}
		}
	}
}

func (r *markerRig) changeEverything() {
	probes := changeProbes()
	for _, probe := range deviceProbes() {
		if !strings.HasPrefix(probe, "GET") && !strings.Contains(probe, "/methods") {
			probes = append(probes, "+"+strings.Replace(probe, "/ID", "/in-2", 1))
		}
	}
	for _, probe := range probes {
		request, works := strings.CutPrefix(probe, "+")
		if status, answer := r.ask("viewer", request); status != http.StatusForbidden {
			r.T.Errorf("viewer: %s returns %d %s", request, status, answer)
		}
		status, answer := r.ask("operator", request)
		if r.wantNoMarker("operator", request, answer); works && status >= 300 || status >= 500 {
			r.T.Errorf("operator: %s returns %d %s", request, status, answer)
		}
	}
	r.awaitJob("own")
	if twin := r.Must("GET", "/twins/"+insider, ""); !strings.Contains(twin, `"job":"operator"`) {
		r.T.Errorf("the operator's job has not changed a device of the group: %s", twin)
	}
	for _, patch := range []string{`{"tags":{"site":"rome"}}`, `{"tags":{"site":null}}`, `{"tags":{"site":{"a":1}}}`} {
		for _, request := range []string{"PATCH twins/" + insider + " " + patch, `PUT jobs/tags {"jobId":"tags","type":"scheduleUpdateTwin","queryCondition":"*","updateTwin":` + patch + `}`} {
			if status, answer := r.ask("operator", request); status != http.StatusForbidden {
				r.T.Errorf("operator: %s returns %d %s", request, status, answer)
			}
		}
	}
}
