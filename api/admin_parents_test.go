package api

import (
	"encoding/json"
	"testing"
)

func TestOperatorsCannotShowKeysToAGateway(t *testing.T) {
	b := newProvisioningBench(t)
	oli := b.createLevels()[operator]
	const edge = `"capabilities":{"iotEdge":true}`
	var desk struct{ DeviceScope string }
	if err := json.Unmarshal(b.expect(b.as(oli, "PUT", "devices/desk", "{"+edge+"}"), 201).Body.Bytes(), &desk); err != nil {
		t.Fatal(err)
	}
	scope, parents := `"deviceScope":"`+desk.DeviceScope+`"`, `"parentScopes":["`+desk.DeviceScope+`"]`
	create := func(path, members string) { b.expect(b.call("PUT", "/api/v1/"+path, "{"+members+"}"), 201) }
	create("devices/valve", "")
	create("devices/valve/modules/m", "")
	create("devices/lower", edge+","+parents)
	create("enrollments/serial", `"deviceId":"enrolled",`+generatedKeys)
	for _, step := range []struct {
		id, members string
		status      int
		text        string
	}{
		{"valve", scope, 403, "existing device a parent"},
		{"valve", parents, 403, "existing device a parent"},
		{"valve", edge + "," + parents, 403, "existing device a parent"},
		{"valve", edge, 403, "modules have keys"},
		{"lower", parents, 403, "into an ordinary device"},
		{"enrolled", scope, 403, "the enrollment serial"},
		{"lower", edge + "," + parents, 200, parents},
		{"child", scope, 201, parents},
		{"child", `"status":"disabled",` + scope + "," + parents, 200, "disabled"},
		{"child", "", 200, `"parentScopes":[]`},
		{"child", edge, 200, edge},
	} {
		b.expect(b.as(oli, "PUT", "devices/"+step.id, "{"+step.members+"}"), step.status, step.text)
	}
	create("enrollment-groups/g", `"adoptExisting":true,`+generatedKeys)
	b.expect(b.as(oli, "PUT", "devices/adopted", "{"+scope+"}"), 403, "the enrollment group g")
	b.expect(b.call("PUT", "/api/v1/devices/valve", "{"+scope+"}"), 200, parents)
}

// An operator may reuse the ID of a deleted device for a child. The gateway receives the child's keys,
// so they must not be the keys of the deleted device.
func TestAChildThatReplacesADeviceHasNewKeys(t *testing.T) {
	b := newProvisioningBench(t)
	oli := b.createLevels()[operator]
	create := func(id, body string) (d deviceInput) {
		if err := json.Unmarshal(b.expect(b.call("PUT", "/api/v1/devices/"+id, body), 201).Body.Bytes(), &d); err != nil {
			t.Fatal(err)
		}
		return d
	}
	scope := `"deviceScope":"` + create("desk", `{"capabilities":{"iotEdge":true}}`).DeviceScope + `"`
	keys := create("valve", "{}").Authentication.SymmetricKey
	b.expect(b.as(oli, "DELETE", "devices/valve", ""), 204)
	b.expect(b.as(oli, "PUT", "devices/valve", "{"+scope+"}"), 201, `"primaryKey":null`)
	b.expect(b.call("GET", "/api/v1/devices/valve", ""), 200, scope, `"primaryKey":"`, "!"+text(keys.Primary), "!"+text(keys.Secondary))
}
