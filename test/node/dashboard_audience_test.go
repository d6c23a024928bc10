package node

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
)

func TestATimelineHidesThePastOfADeletedNamesakeFromItsAudience(t *testing.T) {
	t.Parallel()
	r := newPastRig(t, "null")
	r.Message("a", `{"door":"ajar"}`)
	r.Message("b", `{"door":"secret"}`)
	r.Message("secret-1", `{"door":"secret"}`)
	r.flush()
	r.Must("DELETE", "/devices/b", "")
	r.Device("b")
	r.Must("PATCH", "/twins/b", `{"tags":{"site":"milan"}}`)
	hubtest.Eventually(t, "the new device in the group", func() bool {
		_, answer := r.Do("POST", r.Info.Admin+"/api/v1/sql", `{"query":"SELECT deviceId FROM $twins"}`, "Authorization", "Bearer "+r.secret)
		return strings.Contains(answer, `"deviceId":"b"`)
	})
	const panels = `"panels":[{"kind":"states","sql":"SELECT EventEnqueuedUtcTime, deviceId, door FROM devices"}]}`
	r.Must("PUT", "/dashboards/plant", `{`+panels)
	r.wantRefusal(r.secret, "GET", "/dashboards/plant", "", 404, "does not exist")
	hubtest.Eventually(t, "the gate of audiences", func() bool {
		status, _ := r.Admin("PUT", "/dashboards/plant", `{"audience":["tags.site = 'milan'"],`+panels)
		return status == 200
	})

	// All messages are before this range.
	from := time.Now().Add(time.Minute).UTC()
	request := `{"from":"` + from.Format(time.RFC3339) + `","to":"` + from.Add(time.Minute).Format(time.RFC3339) + `"}`
	r.wantDashboard(r.Secret, request, `"name":"secret-1"`)
	r.wantDashboard(r.secret, request, `"series":[{"name":"a","values":[0]}],"states":["ajar"]`)

	r.Must("PUT", "/dashboards/plant", `{"audience":["unlimited"],`+panels)
	r.wantRefusal(r.secret, "POST", "/dashboards/plant/data", request, 404, "does not exist")
}
