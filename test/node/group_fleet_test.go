package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// siteRig is a hub with the devices milan-1, milan-2 and rome-1, and an operator who is limited to Milan.
type siteRig struct {
	brokerNode
	secret string
}

func newSiteRig(t *testing.T) siteRig {
	slowInParallel(t)
	c := brokerConfig(t)
	wiretest.PresetCertificates(t, c)
	r := siteRig{brokerNode: startBrokerNode(t, c)}
	for _, id := range []string{"milan-1", "milan-2", "rome-1"} {
		r.Device(id)
		r.move(id, id[:len(id)-2])
	}
	r.secret = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users",
		`{"name":"a-operator","role":"operator","devices":"tags.site = 'milan'","topics":["open*","alarm*"]}`).Secret
	return r
}

func (r siteRig) move(id, site string) {
	r.T.Helper()
	r.Want(200, "PATCH", "/twins/"+id+wiretest.ServiceVersion, `{"tags":{"site":"`+site+`"}}`)
}

// answers reports whether a request of the limited operator gets a status, and a body with all the texts.
// The body must not contain a text that begins with an exclamation mark.
func (r siteRig) answers(status int, request string, texts ...string) (answer string, ok bool) {
	r.T.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	got, answer := r.Do(parts[0], r.Info.Admin+"/api/v1"+parts[1], parts[2], "Authorization", "Bearer "+r.secret)
	ok = got == status
	for _, text := range texts {
		text, absent := strings.CutPrefix(text, "!")
		ok = ok && strings.Contains(answer, text) != absent
	}
	return fmt.Sprint(got, " ", answer), ok
}

func (r siteRig) want(status int, request string, texts ...string) {
	r.T.Helper()
	if answer, ok := r.answers(status, request, texts...); !ok {
		r.T.Fatalf("%s: %s\nwant %d with %q", request, answer, status, texts)
	}
}

func (r siteRig) await(request string, texts ...string) {
	r.T.Helper()
	var last string
	hubtest.Eventually(r.T, fmt.Sprint(request, texts), func() bool {
		answer, ok := r.answers(200, request, texts...)
		if !ok && answer != last {
			r.T.Log(answer)
		}
		last = answer
		return ok
	})
}

func TestTheJobsOfALimitedOperatorStayInTheGroup(t *testing.T) {
	r := newSiteRig(t)
	tag := func(name, more string) string {
		return `{"type":"scheduleUpdateTwin","queryCondition":"*","updateTwin":{"tags":{"` + name + `":"set"}}` + more + `}`
	}
	r.Must("PUT", "/jobs/others", tag("other", ""))
	r.want(403, "PUT /jobs/move "+tag("site", ""))
	r.want(404, "GET /jobs/others")
	r.want(404, "POST /jobs/others/cancel")

	r.want(200, "PUT /jobs/own "+tag("done", ""), `"queryCondition":"*"`)
	r.await("GET /jobs/own", `"completed"`, `"deviceCount":2`, `"succeededCount":2`)
	if strings.Contains(r.Twin("rome-1").Body, "done") || !strings.Contains(r.Must("GET", "/jobs/own", ""), `"group":"tags.site = 'milan'"`) {
		t.Error("the job has changed a device in Rome, or an admin does not see its group")
	}

	// Both devices are offline, so the job waits for them.
	r.want(200, `PUT /jobs/call {"type":"scheduleDeviceMethod","cloudToDeviceMethod":{"methodName":"reboot"},"queryCondition":"*"}`)
	r.await("GET /jobs/call", `"pendingCount":2`)
	r.move("milan-2", "rome")
	r.want(200, "GET /jobs", `"own"`, `"call"`, `"deviceCount":1`, `!"deviceCount":2`, "!others")
	r.want(200, `POST /query {"query":"SELECT * FROM devices.jobs"}`, "milan-1", "!milan-2", "!rome-1", "!others")
	hubtest.Eventually(t, "the job to let go of the device", func() bool {
		return strings.Contains(r.Must("GET", "/jobs/call", ""), `"cancelledCount":1`)
	})
	r.want(200, "POST /jobs/call/cancel", `"cancelled"`, `"deviceCount":1`)
}

func TestAWaitingJobCannotChangeATagThatHasBecomeProtected(t *testing.T) {
	r := newSiteRig(t)
	// Jobs that wait for offline devices take all places of the group, so the last job starts only later.
	for i := range 5 {
		r.want(200, fmt.Sprintf(`PUT /jobs/wait-%d {"type":"scheduleDeviceMethod","cloudToDeviceMethod":{"methodName":"m"}}`, i))
		r.await(fmt.Sprint("GET /jobs/wait-", i), `"pendingCount":2`)
	}
	r.want(200, `PUT /jobs/late {"type":"scheduleUpdateTwin","updateTwin":{"tags":{"line":1}}}`)
	r.Must("POST", "/users", `{"name":"line-1","role":"viewer","devices":"tags.line = 1"}`)
	r.Must("DELETE", "/users/a-operator", "")
	r.Must("POST", "/jobs/wait-0/cancel", "")
	hubtest.Eventually(t, "both devices to fail", func() bool {
		job := r.Must("GET", "/jobs/late", "")
		return strings.Contains(job, `"deviceCount":2,"failedCount":2`)
	})
}

func TestTheCampaignsOfALimitedOperatorStayInTheGroup(t *testing.T) {
	r := newSiteRig(t)
	const all = ` {"update":"fw:2","where":"*","stages":"100%"}`
	r.Must("PUT", "/updates/fw/2?fileName=fw.swu", "an image")
	r.want(200, "GET /updates", "fw.swu")
	r.want(403, "DELETE /updates/fw/2")
	r.want(200, "POST /campaign-plan"+all, `"devices":2`)
	r.want(200, "PUT /campaigns/own"+all, `"where":"*"`, `"devices":2`, `"group":`)
	r.await("GET /campaigns/own", `"offered":2`)

	r.move("milan-2", "rome")
	if strings.Contains(r.Twin("milan-2").Body, "fw.swu") || strings.Contains(r.Twin("rome-1").Body, "fw.swu") {
		t.Error("a device in Rome has the offer")
	}
	r.want(200, "GET /campaigns/own", `"devices":1`, `"size":1`, `!"skipped":1`)
	r.want(200, "GET /campaigns/own/rows", "milan-1", "!milan-2")
	r.want(200, "GET /devices/milan-1/offer", `"campaign":"own"`)
	r.want(404, "GET /devices/milan-2/offer")
	r.want(200, "POST /campaigns/own/cancel", `"devices":1`)
	r.await("GET /campaigns/own/rows", `"cancelled"`)

	r.Must("PUT", "/campaigns/others", all)
	r.await("GET /devices/milan-1/offer", `"offered"`, "!others")
	r.want(200, "GET /campaigns", `"own"`, "!others")
	for _, request := range []string{"GET /campaigns/others", "GET /campaigns/others/rows", "POST /campaigns/others/pause", "POST /campaigns/others/cancel"} {
		r.want(404, request)
	}
	r.want(200, "PUT /campaigns/second"+all)
	r.await("GET /campaigns/second/rows", `"skipped"`, "!others")
}

func TestALimitedOperatorHandlesOnlyTheAlarmsOfTheGroup(t *testing.T) {
	r := newSiteRig(t)
	r.Must("PUT", "/alarm-rules/hot", `{"when":"t > 30"}`)
	r.Must("PUT", "/alarm-rules/by-line", `{"when":"t > 30","key":"line"}`)
	r.Must("PUT", "/alarm-rules/picky", `{"when":"t > 30 AND deviceId != 'rome-9'"}`)
	r.Must("PUT", "/alarm-rules/only-rome", `{"when":"t > 30","devices":"deviceId = 'rome-1'"}`)
	for _, id := range []string{"milan-1", "milan-2", "rome-1"} {
		r.Message(id, `{"t":31,"line":"milan-1"}`)
	}
	hubtest.Eventually(t, "all alarms", func() bool { return strings.Contains(r.Must("GET", "/alarms", ""), `"total":8`) })

	r.await("GET /alarms", `"total":4`, "!rome", "!by-line")
	r.want(200, "GET /alarms?device=rome-1", `"total":0`)
	r.want(200, "GET /alarms/summary", `"active":4`)
	// An event becomes readable a moment after its alarm is listed.
	hubtest.Eventually(t, "all events", func() bool { return len(r.Records("alarm-events")) >= 8 })
	r.want(200, "GET /alarms/events", "milan-1", "milan-2", "!rome", "!by-line")
	r.want(200, "GET /alarm-rules", "hot", "picky", `"active":2`, `!"active":3`, "!rome", "!by-line")
	for _, request := range []string{
		"GET /alarm-rules/only-rome", `POST /alarms/acknowledge {"rule":"hot","key":"rome-1"}`,
		`POST /alarms/clear {"rule":"hot","key":"rome-1"}`, `POST /alarms/clear {"rule":"by-line","key":"milan-1"}`,
		`POST /alarms/acknowledge {"rule":"by-line","key":"milan-1"}`, `POST /alarms/mute {"rule":"hot","key":"rome-1","for":"1h"}`,
	} {
		r.want(404, request)
	}
	for _, request := range []string{`POST /alarms/mute {"rule":"hot","for":"1h"}`, "DELETE /alarm-rules/hot", "GET /alarms/topic", `POST /alarms/try {"when":"t > 1"}`} {
		r.want(403, request)
	}
	r.want(200, `POST /alarms/mute {"rule":"hot","key":"milan-1","for":"1h"}`)
	r.want(200, `POST /alarms/acknowledge {"rule":"hot","all":true}`, `"acknowledged":2`)
	if left := r.Must("GET", "/alarms?rule=hot&acknowledged=false", ""); !strings.Contains(left, "rome-1") {
		t.Errorf("the alarm in Rome was acknowledged: %s", left)
	}
	r.move("milan-2", "rome")
	r.await("GET /alarms", `"total":2`, "!milan-2")
	r.want(200, `POST /alarms/clear {"rule":"hot","key":"milan-1"}`, `"state":"cleared"`)
}

func TestALimitedUserDoesNotLearnHowManySensorsAGatewayHas(t *testing.T) {
	r := newSiteRig(t)
	r.Must("PUT", "/mqtt/sensors/z", `{"via":"milan-1","template":"z/{deviceId}","create":5}`)
	publishAll(r.plug("milan-1"), false, "z/a=1", "z/b=1")
	r.Must("PUT", "/alarm-rules/dead", `{"silent":"1s"}`)
	for _, path := range []string{"/alarms", "/alarms/events"} {
		hubtest.Eventually(t, "the number in "+path, func() bool { return strings.Contains(r.Must("GET", path, ""), `"sensors":2`) })
		r.await("GET "+path, "milan-1", `"silent":"1s","lastMessage":`, "!sensors")
	}

	for _, action := range []string{"acknowledge", "clear"} {
		r.want(200, "POST /alarms/"+action+` {"rule":"dead","key":"milan-1"}`, "lastMessage", "!sensors")
	}
}

func TestALimitedOperatorUsesMQTTOnlyWithTheGroup(t *testing.T) {
	r := newSiteRig(t)
	r.Must("POST", "/mqtt/rules", `{"user":"a-operator","publish":["#"],"subscribe":["#"]}`)
	r.Must("POST", "/mqtt/rules", `{"devices":"tags.kind = 'bridge'","subscribe":["bridges/#"]}`)
	r.want(403, `PUT /jobs/j {"type":"scheduleUpdateTwin","updateTwin":{"tags":{"kind":"bridge"}}}`)
	milan, leaver, rome := r.plug("milan-1"), r.plug("milan-2"), r.plug("rome-1")
	milan.Subscribe(1, "cmnd/milan-1/#")
	rome.Subscribe(1, "cmnd/rome-1/#")
	publishAll(rome, true, "tele/rome-1/x=kept")
	publishAll(milan, true, "tele/milan-1/x=kept")
	app := r.app(r.secret, "app", "#")
	r.wantMessages(app, "tele/milan-1/x=kept")

	publishAll(app, false, "cmnd/rome-1/POWER=limited", "cmnd/milan-1/POWER=ON")
	r.wantMessages(milan, "cmnd/milan-1/POWER=ON")
	r.want(403, `POST /mqtt/publish {"topic":"cmnd/rome-1/POWER","body":"limited"}`)
	r.want(204, `POST /mqtt/publish {"topic":"cmnd/milan-1/POWER","body":"OFF"}`)
	r.Must("POST", "/mqtt/publish", `{"topic":"cmnd/rome-1/POWER","body":"admin","qos":1}`)
	r.wantMessages(rome, "cmnd/rome-1/POWER=admin")

	r.want(200, "GET /mqtt/topics", "tele/milan-1/x", "!rome")
	r.want(200, "GET /mqtt/clients", `"total":3`, "milan-2", "a-operator", "!rome")
	r.want(404, "DELETE /mqtt/clients?device=rome-1")

	// The user reads a sink whose topic matches a pattern, unless that is the topic of alarm events.
	for _, name := range []string{"closed", "open"} {
		r.Must("PUT", "/pipelines/"+name, `{"query":"SELECT n INTO `+name+`_rows FROM devices WHERE n > 0"}`)
		hubtest.Eventually(t, "the pipeline", func() bool { return strings.Contains(r.Must("GET", "/pipelines/"+name, ""), `"state":"running"`) })
		r.Must("PUT", "/sinks/"+name, `{"topic":"`+name+`_rows","mqtt":"results/`+name+`","template":"{{n}}","from":"start"}`)
	}
	r.Must("PUT", "/alarm-rules/high", `{"when":"n > 0"}`)
	r.Must("PUT", "/sinks/alarms", `{"topic":"alarm-events","mqtt":"results/alarms","from":"start"}`)
	r.Message("rome-1", `{"n":7}`)
	r.wantMessages(app, "results/open=7")
	hubtest.Eventually(t, "the other sinks", func() bool {
		topics := r.Must("GET", "/mqtt/topics", "")
		return strings.Contains(topics, "results/closed") && strings.Contains(topics, "results/alarms")
	})
	r.want(200, "GET /mqtt/topics", "results/open", "!results/closed", "!results/alarms")

	r.move("milan-2", "rome")
	r.await("GET /mqtt/clients", "!milan-2")
	publishAll(leaver, false, "tele/milan-2/x=left")
	publishAll(milan, false, "tele/milan-1/x=stays")
	r.wantMessages(app, "tele/milan-1/x=stays")
	r.want(200, "DELETE /mqtt/retained?filter=%23", `"cleared":1`)

	// The open connection follows a change of the user. Every new connection applies the settings to all.
	r.Must("PATCH", "/users/a-operator", `{"devices":"tags.site = 'rome'"}`)
	r.app(r.secret, "second")
	publishAll(milan, false, "tele/milan-1/x=former")
	publishAll(rome, false, "tele/rome-1/x=now")
	r.wantMessages(app, "tele/rome-1/x=now")
}
