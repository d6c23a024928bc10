package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment/document"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

const (
	enrolledKey   = "MDEyMzQ1Njc4OWFiY2RlZg=="
	givenKeys     = `"attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":"` + enrolledKey + `"}}`
	generatedKeys = `"attestation":{"type":"symmetricKey"}`
	secretWebhook = `"allocationPolicy":"custom","customAllocationDefinition":{"webhookUrl":"https://hook.example.org/PATH?code=QUERY","apiVersion":"2021-10-01"}`
)

// provisioningBench has the service API and the admin API over one catalog.
type provisioningBench struct {
	*adminBench
	catalog *memoryCatalog
}

func newProvisioningBench(t *testing.T) provisioningBench {
	t.Helper()
	catalog := newMemoryCatalog(testSealer(t))
	b := newAdminBench(t, withUsers(&memoryUsers{}), func(o *AdminOptions) { o.Provisioning = catalog })
	var err error
	b.service, err = NewService(ServiceOptions{
		Hub: b.hub, Policies: b.policies, Sealer: testSealer(t), Hostnames: []string{testHost}, Provisioning: catalog,
		Now: func() time.Time { return testTime },
	})
	if err != nil {
		t.Fatal(err)
	}
	return provisioningBench{b, catalog}
}

// expect checks the status of a response and the texts in its body. A text that begins with ! must be absent.
func (b provisioningBench) expect(w *httptest.ResponseRecorder, status int, texts ...string) *httptest.ResponseRecorder {
	b.t.Helper()
	if w.Code != status {
		b.t.Fatalf("status %d, want %d: %s", w.Code, status, w.Body)
	}
	for _, text := range texts {
		if bare, absent := strings.CutPrefix(text, "!"); strings.Contains(w.Body.String(), bare) == absent {
			b.t.Errorf("expected %s in %s", text, w.Body)
		}
	}
	return w
}

func signedBy(ca *pkitest.Signer) string {
	return `"attestation":{"type":"x509","x509":{"signingCertificates":{"primary":{"certificate":` + string(rest.Marshal(ca.PEM())) + `}}}}`
}

func TestServiceManagesEnrollmentsAndGroups(t *testing.T) {
	b := newProvisioningBench(t)
	for _, kind := range []struct{ path, member, missing, conflict string }{
		{"/enrollments/", "registrationId", "404201", "409201"},
		{"/enrollmentGroups/", "enrollmentGroupId", "404204", "409202"},
	} {
		path := kind.path + "query" // a valid ID
		body := `{"` + kind.member + `":"Query",` + givenKeys + `,` + secretWebhook + `}`
		b.expect(b.do("GET", path, ""), 404, `"errorCode":`+kind.missing, `"trackingId"`, `"message"`, `"timestampUtc"`)
		b.expect(b.do("PUT", path, body, "If-Match", "*"), 404)
		b.expect(b.do("PUT", kind.path+"other", body), 400, "the path has")
		b.expect(b.do("PUT", kind.path+"a%20b", "{}"), 400, "may contain only")
		b.expect(b.do("PUT", path+"?api-version=2018-09-01-preview", body), 200, enrolledKey, "secondaryKey", "QUERY")
		b.expect(b.do("PUT", path, body), 409, `"errorCode":`+kind.conflict)
		if b.catalog.actor != "policy:iothubowner" {
			t.Errorf("the change was made by %q", b.catalog.actor)
		}

		fetched := b.expect(b.do("GET", path, ""), 200, `"Query"`, "!Key\":\"", "!QUERY", `"symmetricKey":{}`)
		var d document.Enrollment
		if err := json.Unmarshal(fetched.Body.Bytes(), &d); err != nil || d.ETag != header(fetched, "ETag") {
			t.Fatalf("etag %s, header %s: %v", d.ETag, header(fetched, "ETag"), err)
		}
		changed := strings.Replace(fetched.Body.String(), "enabled", "disabled", 1)
		b.expect(b.do("PUT", path, changed, "If-Match", d.ETag), 200, "disabled", enrolledKey, "QUERY")
		b.expect(b.do("PUT", path, changed, "If-Match", d.ETag), 412)
		b.expect(b.do("POST", strings.ToLower(path)+"/attestationmechanism", ""), 200, enrolledKey)
		b.expect(b.do("DELETE", path, "", "If-Match", d.ETag), 412)
		b.expect(b.do("DELETE", path, ""), 204)
		b.expect(b.do("DELETE", path, ""), 404)
		b.expect(b.do("PATCH", path, ""), 405)
		b.expect(b.do("GET", path+"/x", ""), 404)
	}
}

func TestAnUpdateOfAGroupKeepsWhatAzuresToolsCannotSend(t *testing.T) {
	b := newProvisioningBench(t)
	ca := (*pkitest.Signer)(nil).Sign(t, "ca", true)
	b.expect(b.do("PUT", "/enrollmentGroups/g", `{"adoptExisting":true,`+signedBy(ca)+`}`), 200, "CN=ca", `!"certificate"`)
	fetched := strings.Replace(b.do("GET", "/enrollmentGroups/g", "").Body.String(), `"adoptExisting":true,`, "", 1)
	b.expect(b.do("PUT", "/enrollmentGroups/g", fetched, "If-Match", "*"), 200, `"adoptExisting":true`)
	b.expect(b.do("DELETE", "/enrollmentGroups/g", ""), 204)
	b.expect(b.do("PUT", "/enrollmentGroups/g", fetched), 400, "thumbprint is not enough")
}

func TestAPolicyThatOnlyReadsSeesOnlyTheHostOfAWebhook(t *testing.T) {
	b := newProvisioningBench(t)
	b.policies["reader"] = credential.Policy{Name: "reader", Permissions: credential.RegistryRead, Keys: b.policies["service"].Keys}
	for _, path := range []string{"/enrollments/", "/enrollmentGroups/"} {
		b.expect(b.do("PUT", path+"e", "{"+generatedKeys+","+secretWebhook+"}"), 200)
		b.expect(b.do("GET", path+"e", ""), 200, "PATH", "!QUERY")
		b.expect(b.do("GET", path+"e", "", "Authorization", b.token("reader", "", time.Minute)), 200, "hook.example.org", "!PATH", "!QUERY")
		b.expect(b.do("POST", path+"query", "", "Authorization", b.token("reader", "", time.Minute)), 200, "hook.example.org", "!PATH", "!QUERY")
	}
}

func TestProvisioningOperationsNeedTheirPermission(t *testing.T) {
	const read, write = credential.RegistryRead, credential.RegistryWrite
	for _, only := range []credential.Permission{read, write, credential.ServiceConnect | credential.DeviceConnect} {
		b := newProvisioningBench(t)
		b.policies["only"] = credential.Policy{Name: "only", Permissions: only, Keys: b.policies["service"].Keys}
		b.do("PUT", "/enrollmentGroups/keys", "{"+givenKeys+"}")
		b.do("PUT", "/enrollmentGroups/x509", "{"+signedBy((*pkitest.Signer)(nil).Sign(t, "ca", true))+"}")
		for request, allowed := range map[string]credential.Permission{
			"GET /enrollments/r": read, "PUT /enrollments/r": write, "DELETE /enrollments/r": write, "POST /enrollments": write,
			"POST /enrollments/query": read, "POST /enrollments/r/attestationmechanism": read,
			"GET /enrollmentGroups/keys": read, "PUT /enrollmentGroups/g": write, "DELETE /enrollmentGroups/g": write, "POST /enrollmentGroups": write,
			"POST /enrollmentGroups/query": read, "POST /enrollmentGroups/keys/attestationmechanism": write,
			"POST /enrollmentGroups/x509/attestationmechanism": read | write, "POST /enrollmentGroups/none/attestationmechanism": read | write,
			"GET /registrations/r": read, "DELETE /registrations/r": write, "POST /registrations/keys/query": read,
		} {
			method, path, _ := strings.Cut(request, " ")
			w := b.do(method, path, "", "Authorization", b.token("only", "", time.Minute))
			if (w.Code != 401) != (allowed&only != 0) || only != write && strings.Contains(w.Body.String(), enrolledKey) {
				t.Errorf("%s with %s: %d %s", request, only, w.Code, w.Body)
			}
		}
		forged := credential.Sign(testHost, testTime.Add(time.Minute), b.policies["service"].Keys.Primary, "iothubowner")
		b.expect(b.do("POST", "/enrollmentGroups/keys/attestationmechanism", "", "Authorization", forged), 401, `"errorCode":401002`)
	}
}

func TestProvisioningQueriesArePaged(t *testing.T) {
	b := newProvisioningBench(t)
	ids := []string{"a", "B", "c", "D"}
	for _, id := range ids {
		b.do("PUT", "/enrollments/"+id, "{"+givenKeys+"}")
		b.do("PUT", "/enrollmentGroups/"+id, "{"+givenKeys+"}")
		b.catalog.register(id, "G")
	}
	b.catalog.register("z", "other")
	for path, itemType := range map[string]string{"/enrollments/query": "Enrollment", "/enrollmentGroups/query": "EnrollmentGroup", "/registrations/g/query": "DeviceRegistration"} {
		var got []string
		for token, pages := "", 1; ; pages++ {
			w := b.expect(b.do("POST", path, `{"query":"*"}`, rest.HeaderMaxItems, "2", rest.HeaderContinuation, token), 200, "!"+enrolledKey, "!registrationState")
			var items []document.Enrollment
			if err := json.Unmarshal(w.Body.Bytes(), &items); err != nil || len(items) != 2 || pages > 2 || header(w, rest.HeaderItemType) != itemType {
				t.Fatalf("%s: page %d of type %s: %v: %s", path, pages, header(w, rest.HeaderItemType), err, w.Body)
			}
			for _, item := range items {
				got = append(got, item.ID(itemType == "EnrollmentGroup"))
			}
			if token = header(w, rest.HeaderContinuation); token == "" {
				break
			}
		}
		if !slices.Equal(got, ids) {
			t.Errorf("%s: %v", path, got)
		}
		for _, query := range []string{"", "{}", `"SELECT * FROM enrollments"`, `{"query":"select *"}`, `{"Query":" SELECT * FROM enrollmentGroups "}`} {
			b.expect(b.do("POST", path, query), 200, `"D"`)
		}
		b.expect(b.do("POST", path, `{"query":"SELECT * FROM enrollments WHERE deviceId = 'a'"}`), 400, "not supported")
		b.expect(b.do("POST", path, "", rest.HeaderContinuation, "?"), 400)
	}
	if w := b.do("POST", "/registrations/none/query", ""); w.Body.String() != "[]" {
		t.Errorf("an empty result is %s", w.Body)
	}

	b.catalog.register("a", "")
	state := `"registrationState":{"registrationId":"a"`
	b.expect(b.do("POST", "/enrollments/query", ""), 200, state)
	b.expect(b.do("GET", "/enrollments/A", ""), 200, state)
	b.expect(b.do("GET", "/registrations/A", ""), 200, `"assignedHub":"`+testHost+`"`)
	b.expect(b.do("DELETE", "/registrations/a", "", "If-Match", `"old"`), 412)
	b.expect(b.do("DELETE", "/registrations/a", "", "If-Match", `"r"`), 204)
	b.expect(b.do("GET", "/registrations/a", ""), 404, `"errorCode":404202`)
}

// registryCounter counts the operations that are taken from the throttle of the registry.
type registryCounter int

func (c *registryCounter) Take(class throttle.Class, n int) time.Duration {
	if class == throttle.Registry {
		*c += registryCounter(n)
	}
	return 0
}

func TestBulkOfTheProvisioningService(t *testing.T) {
	b := newProvisioningBench(t)
	for list, member := range map[string]string{"enrollments": "registrationId", "enrollmentGroups": "enrollmentGroupId"} {
		run := func(mode string, objects ...string) *httptest.ResponseRecorder {
			return b.do("POST", "/"+list+"/", fmt.Sprintf(`{"mode":%q,%q:[%s]}`, mode, list, strings.Join(objects, ",")))
		}
		object := func(id, more string) string { return fmt.Sprintf(`{%q:%q,%s%s}`, member, id, generatedKeys, more) }
		failed := func(id string, code int) string { return fmt.Sprintf(`{%q:%q,"errorCode":%d`, member, id, code) }
		var taken registryCounter
		b.service.throttle = &taken
		b.expect(run("create", object("a", ""), object("A", ""), "7", object("b", "")), 200, `"isSuccessful":false`, failed("A", 400206), failed("", 400004), `!"a"`, `!"b"`)
		if taken != 4 {
			t.Errorf("four objects counted as %d operations", taken)
		}
		b.expect(run("create", object("a", "")), 200, failed("a", 409))
		b.expect(run("update", object("a", `,"provisioningStatus":"disabled"`), object("c", "")), 200, failed("c", 404), `!"a"`)
		etag := header(b.expect(b.do("GET", "/"+list+"/a", ""), 200, "disabled"), "ETag")
		b.expect(run("updateIfMatchEtag", object("a", fmt.Sprintf(`,"etag":%q`, etag)), object("b", "")), 200, failed("b", 412001), `!"a"`)
		b.expect(run("delete", fmt.Sprintf(`{%q:"a"}`, member), object("b", "")), 200, `{"isSuccessful":true,"errors":[]}`)
		b.expect(b.do("GET", "/"+list+"/b", ""), 404)

		b.expect(run("create", slices.Repeat([]string{object("a", "")}, 11)...), 400, "400205", "at most 10")
		b.expect(run("createOrUpdate"), 400, "mode must be")
		b.expect(b.do("POST", "/"+list, `{"mode":"create"}`), 400, list)
	}
}

func FuzzProvisioningService(f *testing.F) {
	f.Add("PUT", "/enrollments/a", "{"+givenKeys+","+secretWebhook+"}", "*")
	f.Add("POST", "/enrollments", `{"mode":"updateIfMatchETag","enrollments":[{"registrationId":"a","etag":"1",`+generatedKeys+`},null]}`, "")
	f.Add("POST", "/enrollmentGroups/query", `{"query":"SELECT * FROM enrollmentGroups"}`, "YQ")
	f.Add("POST", "/registrations/a/query", `"*"`, "")
	f.Fuzz(func(t *testing.T, method, path, body, header string) {
		r, err := http.NewRequest(method, "https://hub?api-version=2021-10-01", strings.NewReader(body))
		if err != nil {
			return
		}
		b := newProvisioningBench(t)
		b.do("PUT", "/enrollments/a", "{"+generatedKeys+"}")
		b.do("PUT", "/enrollmentGroups/a", "{"+generatedKeys+"}")
		r.URL.Path = path
		r.Header.Set("Authorization", b.token("iothubowner", "", time.Hour))
		r.Header.Set("If-Match", header)
		r.Header.Set(rest.HeaderContinuation, header)
		w := httptest.NewRecorder()
		b.service.ServeHTTP(w, r)
		if w.Code == 500 || w.Body.Len() > 0 && !json.Valid(w.Body.Bytes()) {
			t.Errorf("%s %q: %d %s", method, path, w.Code, w.Body)
		}
	})
}
