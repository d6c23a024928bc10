package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

func TestAdminManagesProvisioning(t *testing.T) {
	b := newProvisioningBench(t)
	b.expect(b.call("PUT", "/api/v1/provisioning", `{"idScope":"a/b"}`), 400)
	b.expect(b.call("PUT", "/api/v1/provisioning", `{"idScope":"0ne00AB"}`), 200)
	b.expect(b.call("GET", "/api/v1/provisioning", ""), 200, `{"idScope":"0ne00AB","hostName":"`+testHost+`"}`)

	b.catalog.register("a", "")
	b.catalog.register("B", "g")
	for _, path := range []string{"/api/v1/enrollments", "/api/v1/enrollment-groups"} {
		body := `{` + givenKeys + `,` + secretWebhook + `,"iotHubs":["localhost"],"initialTwin":{"tags":{"site":"x"}}}`
		b.expect(b.call("PUT", path+"/a", body), 201, enrolledKey, `"iotHubs":["`+testHost+`"]`)
		b.expect(b.call("PUT", path+"/A", body), 409)
		b.expect(b.call("PUT", path+"/A", body, "If-Match", "*"), 200, `":"a"`)
		b.expect(b.call("PUT", path+"/B", body), 201)
		b.expect(b.call("GET", path+"/a", ""), 200, `"site":"x"`, "!"+enrolledKey, "!QUERY")
		b.expect(b.call("GET", path+"/a?keys=true", ""), 200, enrolledKey, "QUERY")
		b.expect(b.call("GET", path+"?limit=1", ""), 200, `"next":"a"`, `!"B"`, "!"+enrolledKey)
		b.expect(b.call("GET", path+"?limit=1&after=A&keys=true", ""), 200, `"B"`, "!next", enrolledKey)
		b.expect(b.call("GET", path+"?limit=1001", ""), 400)
		b.expect(b.call("GET", path+"?keys=yes", ""), 400)
		b.expect(b.call("DELETE", path+"/b", ""), 204)
		b.expect(b.call("GET", path+"/b", ""), 404)
	}
	if log := b.logged.String(); !strings.Contains(log, "returned enrollment keys") || strings.Contains(log, enrolledKey) {
		t.Errorf("the log is %s", log)
	}

	key, err := credential.ParseKey(enrolledKey)
	if err != nil {
		t.Fatal(err)
	}
	b.expect(b.call("GET", "/api/v1/enrollment-groups/a/keys/Dev-1", ""), 200, `"primaryKey":"`+key.Derive("Dev-1").Reveal()+`"`)
	b.expect(b.call("GET", "/api/v1/enrollment-groups/a/keys/dev.", ""), 400)
	b.expect(b.call("PUT", "/api/v1/enrollment-groups/x", "{"+signedBy((*pkitest.Signer)(nil).Sign(t, "ca", true))+"}"), 201)
	b.expect(b.call("GET", "/api/v1/enrollment-groups/x/keys/dev", ""), 400, "has no keys")

	b.expect(b.call("GET", "/api/v1/registrations?limit=1", ""), 200, `"next":"a"`)
	b.expect(b.call("GET", "/api/v1/registrations?group=G", ""), 200, `"B"`, `!"a"`)
	b.expect(b.call("GET", "/api/v1/registrations/b", ""), 200, "allocationReason")
	b.expect(b.call("DELETE", "/api/v1/registrations/b", ""), 204)
	wantAdminError(t, b.call("GET", "/api/v1/registrations/b", ""), 404, "DeviceRegistrationNotFound")
}

func TestExportedGroupsCanBeImportedAgainAndElsewhere(t *testing.T) {
	const path = "/api/v1/enrollment-groups"
	from, to := newProvisioningBench(t), newProvisioningBench(t)
	from.expect(from.call("PUT", path+"/keys", `{"adoptExisting":true,"initialTwin":{"tags":{"a":"<"}},`+generatedKeys+`,`+secretWebhook+`}`), 201)
	from.expect(from.call("PUT", path+"/x509", "{"+signedBy((*pkitest.Signer)(nil).Sign(t, "ca", true))+"}"), 201)
	export := func(b provisioningBench, query string) string {
		var page struct{ EnrollmentGroups json.RawMessage }
		if err := json.Unmarshal(b.call("GET", path+query, "").Body.Bytes(), &page); err != nil {
			t.Fatal(err)
		}
		return string(page.EnrollmentGroups)
	}
	request := func(mode, list string) string { return fmt.Sprintf(`{"mode":%q,"enrollmentGroups":%s}`, mode, list) }
	whole := export(from, "?keys=true")
	to.expect(to.call("POST", path, request("create", whole)), 200, `"isSuccessful":true,"unchanged":0`)
	if again := export(to, "?keys=true"); again != whole {
		t.Errorf("exported %s\nimported %s", whole, again)
	}
	to.expect(to.call("POST", path, request("create", whole)), 200, `"isSuccessful":true,"unchanged":2`)
	to.expect(to.call("POST", path, request("createOrUpdate", export(from, ""))), 200, `"isSuccessful":true,"unchanged":2`)

	changed := strings.Replace(whole, "QUERY", "OTHER", 1)
	to.expect(to.call("POST", path, request("create", changed)), 200, `"unchanged":1`, `"index":0,"status":409,"code":"EnrollmentGroupConflict"`)
	to.expect(to.call("POST", path, request("createOrUpdate", changed)), 200, `"isSuccessful":true,"unchanged":1`)
	to.expect(to.call("GET", path+"/keys?keys=true", ""), 200, "OTHER")
}

func TestAdminBulkReportsEachFailureInItsPlace(t *testing.T) {
	b := newProvisioningBench(t)
	objects := make([]string, 1000)
	for i := range objects {
		objects[i] = fmt.Sprintf(`{"registrationId":"r%d",%s}`, i, generatedKeys)
	}
	objects[500], objects[999] = `{"registrationId":"bad","iotHubs":7}`, `{"registrationId":"worse"}`
	request := `{"mode":"create","enrollments":[` + strings.Join(objects, ",")
	b.expect(b.call("POST", "/api/v1/enrollments", request+",{}]}"), 400, "at most 1000")
	b.expect(b.call("POST", "/api/v1/enrollments", request+"]}"), 200, `"bad"`, `"index":500,"status":400`, `"index":999,"status":400`)
	if b.catalog.writes != 998 {
		t.Errorf("%d enrollments were stored", b.catalog.writes)
	}
}

func TestOperatorsCannotSeeOrChooseTheCredentialsOfEnrollments(t *testing.T) {
	b := newProvisioningBench(t)
	secrets := b.createLevels()
	oli, hidden := secrets[operator], []string{"!Key\":\"", "!PATH", "!QUERY", `!"certificate"`}
	thumbprint := func(digit string) string {
		return `"attestation":{"type":"x509","x509":{"clientCertificates":{"primary":{"info":{"sha256Thumbprint":"` + strings.Repeat(digit, 64) + `"}}}}}`
	}
	b.expect(b.call("PUT", "/api/v1/enrollments/keys", `{"deviceId":"d",`+givenKeys+`,`+secretWebhook+`}`), 201)
	b.expect(b.call("PUT", "/api/v1/enrollments/x509", "{"+thumbprint("A")+"}"), 201)
	b.expect(b.call("PUT", "/api/v1/enrollment-groups/g", `{"adoptExisting":true,`+signedBy((*pkitest.Signer)(nil).Sign(t, "ca", true))+`}`), 201)

	for _, path := range []string{"enrollments", "enrollments/keys", "enrollments/x509", "enrollment-groups", "enrollment-groups/g"} {
		b.expect(b.as(oli, "GET", path+"?keys=true", ""), 403)
		fetched := b.expect(b.as(oli, "GET", path, ""), 200, hidden...)
		if strings.Contains(path, "/") {
			disabled := strings.Replace(fetched.Body.String(), "enabled", "disabled", 1)
			b.expect(b.as(oli, "PUT", path, disabled, "If-Match", header(fetched, "ETag")), 200, append(hidden, "disabled")...)
			b.expect(b.as(oli, "PUT", path, disabled, "If-Match", header(fetched, "ETag")), 412)
		}
	}
	b.expect(b.call("GET", "/api/v1/enrollments/keys?keys=true", ""), 200, enrolledKey, "PATH?code=QUERY")
	b.expect(b.as(oli, "PUT", "enrollments/new", `{"initialTwin":{"tags":{"a":1}},`+generatedKeys+`}`), 201, hidden...)

	writes := b.catalog.writes
	for _, members := range []string{
		givenKeys, thumbprint("B"), generatedKeys + `,"deviceId":"victim"`, generatedKeys + `,"iotHubs":["other.example.org"]`, generatedKeys + "," + secretWebhook,
	} {
		b.expect(b.as(oli, "PUT", "enrollments/another", "{"+members+"}"), 403, "only an admin")
		for _, id := range []string{"new", "keys", "x509"} {
			b.expect(b.as(oli, "PUT", "enrollments/"+id, "{"+members+"}", "If-Match", "*"), 403, "only an admin")
		}
	}
	b.expect(b.as(oli, "PUT", "enrollment-groups/another", `{"adoptExisting":true,`+generatedKeys+`}`), 403, "adoptExisting")
	b.expect(b.as(oli, "PUT", "enrollment-groups/g", "{"+signedBy((*pkitest.Signer)(nil).Sign(t, "ca", true))+"}", "If-Match", "*"), 403)
	if b.catalog.writes != writes {
		t.Error("a refused request has changed an enrollment")
	}
}

func TestAnAdminCanGetADeviceWithoutItsKeys(t *testing.T) {
	b := newProvisioningBench(t)
	b.expect(b.call("PUT", "/api/v1/devices/d", "{}"), 201)
	b.expect(b.call("GET", "/api/v1/devices/d", ""), 200, `"primaryKey":"`)
	b.expect(b.call("GET", "/api/v1/devices/d?keys=false", ""), 200, `"primaryKey":null`, `"secondaryKey":null`)
}
