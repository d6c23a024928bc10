package api

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

func TestADeviceKeepsItsProvisioningRecord(t *testing.T) {
	const origin = `"provisioning":{"registrationId":"r","enrollmentGroupId":"g","attestationType":"symmetricKey"}`
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	operator := b.CreateUser("oli", users.Operator)
	if got := b.Call("PUT", "/api/v1/devices/other", `{}`).Body.String(); strings.Contains(got, "provisioning") {
		t.Errorf("a device that has not registered: %s", got)
	}
	for i, got := range []string{
		b.do("PUT", "/devices/d", `{`+origin+`}`).Body.String(),
		b.Call("PUT", "/api/v1/devices/d", `{"status":"disabled"}`).Body.String(),
		b.As(operator, "PUT", "devices/d", `{"provisioning":{"registrationId":"mine","attestationType":"x509"}}`).Body.String(),
	} {
		if !strings.Contains(got, origin) {
			t.Errorf("request %d: %s", i+1, got)
		}
	}
	d, err := b.hub.Twin(t.Context(), device.Ref{Device: "d"})
	if err != nil {
		t.Fatal(err)
	}
	line, err := exportOf(apitest.Sealer(t), &d, true, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	to := newBench(t)
	to.do("POST", "/devices", `[{"importMode":"create",`+string(line[1:])+`]`)
	if got := to.do("GET", "/devices/d", "").Body.String(); !strings.Contains(got, origin) {
		t.Errorf("after an export and an import: %s", got)
	}
}

func TestAnAdminCanGetADeviceWithoutItsKeys(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	apitest.Expect(t, b.Call("PUT", "/api/v1/devices/d", "{}"), 201)
	apitest.Expect(t, b.Call("GET", "/api/v1/devices/d", ""), 200, `"primaryKey":"`)
	apitest.Expect(t, b.Call("GET", "/api/v1/devices/d?keys=false", ""), 200, `"primaryKey":null`, `"secondaryKey":null`)
}

// An operator may reuse the ID of a deleted device for a child. The gateway receives the child's keys,
// so they must not be the keys of the deleted device.
func TestAChildThatReplacesADeviceHasNewKeys(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	oli := b.CreateLevels()[apitest.Operator]
	create := func(id, body string) (d deviceInput) {
		if err := json.Unmarshal(apitest.Expect(t, b.Call("PUT", "/api/v1/devices/"+id, body), 201).Body.Bytes(), &d); err != nil {
			t.Fatal(err)
		}
		return d
	}
	scope := `"deviceScope":"` + create("desk", `{"capabilities":{"iotEdge":true}}`).DeviceScope + `"`
	keys := create("valve", "{}").Authentication.SymmetricKey
	apitest.Expect(t, b.As(oli, "DELETE", "devices/valve", ""), 204)
	apitest.Expect(t, b.As(oli, "PUT", "devices/valve", "{"+scope+"}"), 201, `"primaryKey":null`)
	apitest.Expect(t, b.Call("GET", "/api/v1/devices/valve", ""), 200, scope, `"primaryKey":"`, "!"+text(keys.Primary), "!"+text(keys.Secondary))
}
