package api

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
)

func TestOnlyOtherCredentialsEndIssuedCertificates(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) { o.Moves = noMoves{} })
	b.must(200, "PUT", "/devices/d", `{}`)
	stored := func(id string) *device.Document { return b.hub.Devices[device.Ref{Device: id}] }
	certify := func(digit string) {
		id, thumbprint := &stored("d").Identity, strings.Repeat(digit, 64)
		id.Auth = device.Auth{Type: device.AuthSelfSigned, PrimaryThumbprint: thumbprint}
		id.Issued = &device.Issued{Current: device.Certificate{Thumbprint: thumbprint, Serial: "01", CA: "ca", NotAfter: apitest.Time}}
	}
	admin := func(method, path, body string) string {
		w := b.Call(method, "/api/v1"+path, body)
		if w.Code != 200 || strings.Contains(w.Body.String(), `"failed":1`) {
			t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
		}
		return w.Body.String()
	}
	certify("A")
	copied := admin("GET", "/devices/d", "")
	exported, err := exportOf(nil, stored("d"), false, "create", nil)
	if err != nil {
		t.Fatal(err)
	}
	line := string(exported)

	for name, request := range map[string]func(){
		"an admin's status":  func() { admin("PUT", "/devices/d", `{"status":"disabled"}`) },
		"a service's status": func() { b.must(200, "PUT", "/devices/d", `{"status":"disabled"}`, "If-Match", "*") },
		"a status in bulk":   func() { b.must(200, "POST", "/devices", `[{"id":"d","importMode":"update","status":"disabled"}]`) },
		"an outdated copy":   func() { admin("PUT", "/devices/d", copied) },
		"an outdated export": func() { admin("POST", "/import?mode=createOrUpdate", line) },
		"an edited export":   func() { admin("POST", "/import?mode=createOrUpdate", strings.Replace(line, "enabled", "disabled", 1)) },
	} {
		certify("B") // the identity no longer remembers the first certificate
		request()
		if id := stored("d").Identity; id.Issued == nil || id.Auth.PrimaryThumbprint != strings.Repeat("B", 64) {
			t.Errorf("%s leaves the authentication %+v", name, id.Auth)
		}
	}

	other := strings.Replace(line, `"id":"d"`, `"id":"new"`, 1)
	admin("POST", "/import", other)
	if a := stored("new").Identity.Auth; a.Type != device.AuthNone {
		t.Errorf("an imported device has the authentication %+v, which cannot work", a)
	}
	if report := admin("POST", "/import", other); !strings.Contains(report, `"unchanged":1`) {
		t.Errorf("the repeated import reports %s", report)
	}

	admin("PUT", "/devices/d", strings.Replace(copied, "selfSigned", "sas", 1))
	if id := stored("d").Identity; id.Auth.Type != device.AuthSAS {
		t.Errorf("a change to keys leaves the authentication %+v", id.Auth)
	}
}
