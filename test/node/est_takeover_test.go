package node

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestAnOperatorCannotTakeOverADeviceWithACertificate(t *testing.T) {
	slowInParallel(t)
	n := newWireNode(t)
	n.Must("POST", "/device-ca", "{}")
	enroll := func(id, members string) string {
		return n.Must("PUT", "/enrollments/"+id, fmt.Sprintf(`{%s"issueCertificates":true,"attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":%q}}}`,
			members, n.Keys.Primary.Derive(id).Reveal()))
	}
	scope := wiretest.AnswerOf[struct{ DeviceScope string }](n.Node, "PUT", "/devices/desk", `{"capabilities":{"iotEdge":true}}`).DeviceScope
	n.Must("PUT", "/devices/child", fmt.Sprintf(`{"deviceScope":%q,"authentication":{"type":"none"}}`, scope))
	for id, warnings := range map[string]int{"child": 1, "new": 0} {
		if answer := enroll(id, ""); strings.Count(answer, "child of the gateway desk") != warnings {
			t.Errorf("the enrollment of %s is %s", id, answer)
		}
		d := enrollee{n.As(t), id}
		d.wantSend(d.enroll(), 204)
	}
	enroll("edge", `"capabilities":{"iotEdge":true},`)
	enrollee{n.As(t), "edge"}.est("simpleenroll", nil, 403, "edge gateway")
	registrations := 0
	for _, r := range n.Records("gemello.device-log") {
		var c device.Change
		var text string
		_ = json.Unmarshal(r.Value, &text) // other JSON is no change of an identity
		value := []byte(text)
		if r.Encoding == "base64" {
			value, _ = base64.StdEncoding.DecodeString(text)
		}
		if c.UnmarshalBinary(value) == nil && c.Wanted.Origin != nil {
			if registrations++; len(c.Wanted.Auth.Primary) > 0 {
				t.Errorf("a registration has stored a key for %s", c.Wanted.DeviceID)
			}
		}
	}
	if registrations < 2 {
		t.Errorf("the log has %d registrations", registrations)
	}

	operator := wiretest.AnswerOf[struct{ Secret string }](n.Node, "POST", "/users", `{"name":"op","role":"operator"}`).Secret
	asOperator := func(method string, want int) {
		t.Helper()
		if status, answer := n.Do(method, n.Info.Admin+"/api/v1/devices/new", "{}", "Authorization", "Bearer "+operator); status != want {
			t.Errorf("%s returns %d %s, want %d", method, status, answer, want)
		}
	}
	n.Must("PUT", "/devices/new/revocation", "")
	n.Want(409, "PUT", "/devices/new"+wiretest.ServiceVersion, `{"deviceId":"new"}`)
	asOperator("DELETE", 204)
	asOperator("PUT", 403)
	n.Want(403, "PUT", "/devices/new"+wiretest.ServiceVersion, `{"deviceId":"new"}`)
	n.Want(400, "POST", "/devices"+wiretest.ServiceVersion, `[{"id":"new","importMode":"create"}]`)
	n.Must("PUT", "/devices/new", "{}")
	asOperator("DELETE", 204)
	n.Must("DELETE", "/devices/new/revocation", "")
	asOperator("PUT", 201)
}
