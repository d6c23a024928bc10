package node

import (
	"io"
	"mime/quotedprintable"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/sinks/email/emailtest"
)

func TestRulesSeeTheDeviceAcrossMessagesTwinChangesAndARestart(t *testing.T) {
	c := historyConfig(t)
	n := startEngineNode(t, c)
	for _, id := range []string{"room", "lock"} {
		n.Device(id)
	}
	n.patchTwin("room", `{"properties":{"desired":{"limit":20}}}`)
	n.patchTwin("lock", `{"tags":{"battery":5}}`)
	n.Message("room", `{"temperature":2}`)
	n.Message("room", `{"door":"closed"}`)
	const open = `{"when":"temperature > $twin.properties.desired.limit AND door = 'open'"`
	if got := n.Must("PUT", "/alarm-rules/open", open+`}`); !strings.Contains(got, "no recent message has all of the fields temperature, door") {
		t.Errorf("without remember, the answer is %s", got)
	}
	if got := n.Must("PUT", "/alarm-rules/open", open+`,"remember":"1h"}`); !strings.Contains(got, `"warnings":[]`) || !strings.Contains(got, `{"name":"door","path":["door"]}`) {
		t.Errorf("with remember, the answer is %s", got)
	}
	const low = `{"when":"$twin.tags.battery < 20"}`
	if got := n.Must("POST", "/alarms/try", `{"rule":`+low+`}`); !strings.Contains(got, `"raised":1`) {
		t.Errorf("trying a rule that reads only the twin gives %s", got)
	}
	n.Must("PUT", "/alarm-rules/low", low)
	n.wantEvents("low", "lock raised")
	n.Message("room", `{"temperature":15}`)
	n.Message("room", `{"door":"open"}`)
	n.Must("POST", "/alarms/clear", `{"rule":"low","key":"lock"}`)
	n.Stop()

	n = startEngineNode(t, c)
	n.patchTwin("lock", `{"properties":{"desired":{"limit":1}}}`) // is not a column of the rule low
	n.patchTwin("room", `{"properties":{"desired":{"limit":8}}}`)
	n.wantEvents("open", "room raised")
	n.Message("room", `{"door":"closed"}`)
	n.wantEvents("open", "room raised", "room cleared")
	n.wantEvents("low", "lock raised", "lock cleared manual")
	n.patchTwin("lock", `{"tags":{"battery":4}}`)
	n.wantEvents("low", "lock raised", "lock cleared manual", "lock raised")
}

func TestAnEscalationIsAReadableMailAndIsRecorded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	server, c := emailtest.Start(t, nil), historyConfig(t)
	c.Routing.PrivateWebhooks = true
	n := startEngineNode(t, c)
	n.Device("b1")
	n.patchTwin("b1", `{"tags":{"label":"Boiler room 1","place":{"site":"milan"}}}`)
	n.Must("PUT", "/types/boiler", `{"devices":"deviceId = 'b1'","fields":[{"name":"t","type":"number","unit":"°C"}]}`)
	n.Must("PUT", "/sinks/boss", `{"alarms":true,"email":["boss@example.com"],"smtp":"smtp://`+server.Address+`","timeZone":"Europe/Rome","tags":["place.site"]}`)
	n.Must("PUT", "/alarm-rules/hot", `{"when":"t > 30","escalate":"1s=boss"}`)
	n.Message("b1", `{"t":31.5}`)
	var found []alarm.Alarm
	hubtest.Eventually(t, "the record of the escalation", func() bool {
		found = wiretest.AnswerOf[struct{ Alarms []alarm.Alarm }](n.Node, "GET", "/alarms?rule=hot&exactKey=b1", "").Alarms
		return slices.ContainsFunc(found, func(a alarm.Alarm) bool { return len(a.Notifications) > 0 })
	})
	if a := found[0]; a.Label != "Boiler room 1" || a.Notifications[0].Sink != "boss" || a.Notifications[0].Kind != alarm.Escalation {
		t.Errorf("the alarm is %+v", a)
	}
	mail, _ := io.ReadAll(quotedprintable.NewReader(strings.NewReader(server.Messages()[0].Text)))
	for _, want := range []string{"hot escalated for Boiler room 1 (b1)", "Condition: t > 30", "place.site: milan", "t = 31.5 °C", " Europe/Rome"} {
		if !strings.Contains(string(mail), want) {
			t.Errorf("the mail lacks %q:\n%s", want, mail)
		}
	}
	n.wantEvents("hot", "b1 raised")
}
