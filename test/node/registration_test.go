package node

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

const registrationScope = "0ne0000TEST"

// applicant is a device that registers over HTTPS with a key.
type applicant struct {
	*wiretest.Client
	id  string
	key credential.Key
}

func (d applicant) call(method, path, body string) *wiretest.Answer {
	d.T.Helper()
	audience := registrationScope + "/registrations/" + d.id
	return d.Ask(method, "/"+audience+path+"?api-version=2019-03-31", body,
		"Authorization", credential.Sign(audience, time.Now().Add(time.Hour), d.key, "registration"))
}

// register returns the last response of a registration.
func (d applicant) register() (a *wiretest.Answer) {
	d.T.Helper()
	if a = d.call("PUT", "/register", fmt.Sprintf(`{"registrationId":%q}`, d.id)); a.Status != http.StatusAccepted || a.Header.Get("Retry-After") != "1" {
		d.T.Fatalf("the first response for %s is %d %s, want 202", d.id, a.Status, a.Body)
	}
	operation := a.Member(d.T, "operationId")
	hubtest.Eventually(d.T, "the result", func() bool {
		a = d.call("GET", fmt.Sprint("/operations/", operation), "")
		return a.Status != http.StatusAccepted
	})
	return a
}

func (d applicant) wantState(member string, want any) {
	d.T.Helper()
	if a := d.register(); a.Member(d.T, "registrationState", member) != want {
		d.T.Fatalf("%s: %d %s, want the %s %v", d.id, a.Status, a.Body, member, want)
	}
}

func TestRegistrations(t *testing.T) {
	node := newWireNode(t, func(c *config.Config) { c.Throttle.DeviceRegistrations = "20/min" })
	node.Must("PUT", "/provisioning", `{"idScope":"`+registrationScope+`"}`)
	keys := fmt.Sprintf(`"attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":%q}}`, node.Keys.Primary.Reveal())
	node.Must("PUT", "/enrollment-groups/fleet", `{`+keys+`,"initialTwin":{"tags":{"site":"a"},"properties":{"desired":{"rate":5}}}}`)
	member := func(t *testing.T, id string) applicant {
		return applicant{node.As(t), id, node.Keys.Primary.Derive(id)}
	}
	logged := func(n *wiretest.Client, id string) (count int) {
		for _, r := range n.Records(n.Info.Hub + ".device-log") {
			if strings.Contains(r.Key, id) {
				count++
			}
		}
		return count
	}

	t.Run("a device gets its hub and twin, and keeps them under another spelling", func(t *testing.T) {
		d := member(t, "Pump-1")
		d.wantState("assignedHub", d.Info.Hostnames[0])
		if twin := d.Twin("Pump-1"); twin.Member(t, "tags", "site") != "a" || twin.Member(t, "properties", "desired", "rate") != 5.0 {
			t.Errorf("the twin is %s", twin.Body)
		}
		d.Want(200, "PATCH", "/twins/Pump-1"+wiretest.ServiceVersion, `{"tags":{"site":"b"}}`)
		d = member(t, "PUMP-1")
		d.wantState("deviceId", "Pump-1")
		d.Want(204, "POST", "/devices/Pump-1/messages/events"+wiretest.ServiceVersion, "{}", "Authorization", d.Token("/devices/Pump-1", "", d.key))
		if twin := d.Twin("Pump-1"); twin.Member(t, "tags", "site") != "b" {
			t.Errorf("registering again changed the twin: %s", twin.Body)
		}
		if a := d.call("POST", "", "{}"); a.Member(t, "registrationId") != "PUMP-1" || a.Member(t, "status") != "assigned" {
			t.Errorf("lookup: %d %s", a.Status, a.Body)
		}
	})
	t.Run("deleting the registration and changing the spelling leads to the same device", func(t *testing.T) {
		d := member(t, "meter")
		d.wantState("deviceId", "meter")
		for _, again := range []applicant{{d.Client, "Meter", d.key}, member(t, "METER")} {
			d.Must("DELETE", "/registrations/meter", "")
			again.wantState("deviceId", "meter")
		}
	})
	t.Run("a disabled group stores nothing for new IDs", func(t *testing.T) {
		key := node.Keys.Primary.Derive("another key")
		d := applicant{node.As(t), "leaked", key.Derive("leaked")}
		d.Must("PUT", "/enrollment-groups/old", fmt.Sprintf(`{"provisioningStatus":"disabled","attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":%q}}}`, key.Reveal()))
		d.wantState("errorMessage", "the enrollment group old is disabled")
		if status, body := d.Admin("GET", "/registrations/leaked", ""); status != 404 {
			t.Errorf("the registration is stored: %d %s", status, body)
		}
	})
	t.Run("concurrent requests all end assigned", func(t *testing.T) {
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() { t.Run("request", func(t *testing.T) { member(t, "twin").wantState("status", "assigned") }) })
		}
		all.Wait()
	})
	t.Run("wrong credentials and bad requests write nothing", func(t *testing.T) {
		d := member(t, "stranger")
		for body, status := range map[string]int{`{"registrationId":"other"}`: 400, `[`: 400, `{"csr":"x"}`: 400, `{"payload":"` + strings.Repeat("x", 96<<10) + `"}`: 400} {
			if a := d.call("PUT", "/register", body); a.Status != status || a.Member(t, "errorCode") == nil {
				t.Errorf("%.40s: %d %s", body, a.Status, a.Body)
			}
		}
		if a := d.call("GET", "/operations/unknown", ""); a.Status != 404 {
			t.Errorf("an unknown operation: %d %s", a.Status, a.Body)
		}
		d.key = node.Keys.Primary.Derive("someone else")
		if a := d.call("PUT", "/register", "{}"); a.Status != 401 || a.Member(t, "message") != "Unauthorized" {
			t.Errorf("a wrong key: %d %s", a.Status, a.Body)
		}
		if list := d.Must("GET", "/refusals", ""); !strings.Contains(list, "registrations/stranger") || !strings.Contains(list, "wrong key") {
			t.Errorf("the refusals are %s", list)
		}
		if count := logged(d.Client, "stranger"); count != 0 {
			t.Errorf("the log has %d records", count)
		}
	})
	t.Run("a group does not take a device that an operator created", func(t *testing.T) {
		d := member(t, "ready-1")
		d.wantState("errorCode", 409001.0)
		d.Message("ready-1", "{}")
	})
	t.Run("a disabled enrollment fails, and is rate limited", func(t *testing.T) {
		d := applicant{node.As(t), "blocked", node.Keys.Primary}
		d.Must("PUT", "/enrollments/blocked", `{`+keys+`,"provisioningStatus":"disabled"}`)
		d.wantState("errorMessage", "the enrollment blocked is disabled")
		if a := d.call("POST", "", "{}"); a.Member(t, "status") != "disabled" {
			t.Errorf("lookup: %d %s", a.Status, a.Body)
		}
		var a *wiretest.Answer
		hubtest.Eventually(t, "the rate limit", func() bool {
			a = d.call("PUT", "/register", "")
			return a.Status == http.StatusTooManyRequests
		})
		if wait, _ := strconv.Atoi(a.Header.Get("Retry-After")); wait < 1 || a.Member(t, "errorCode") != 429001.0 {
			t.Errorf("%v %s", a.Header, a.Body)
		}
		hubtest.Eventually(t, "the enrollment and one failure in the log", func() bool { return logged(d.Client, "blocked") == 2 })
		if d.Metric("gemello_provisioning_registrations_total", `result="failed"`, `reason="disabled"`) == 0 {
			t.Error("the failure is not counted")
		}
	})
}
