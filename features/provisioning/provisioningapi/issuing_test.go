package provisioningapi_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
)

func TestOnlyAdminsSetTheIssuingOfCertificates(t *testing.T) {
	b := newProvisioningBench(t)
	oli := b.CreateLevels()[apitest.Operator]
	for _, kind := range []struct{ admin, service, id, list, widens string }{
		{"enrollments", "/enrollments", "registrationId", "enrollments", `"deviceId":"other",`},
		{"enrollment-groups", "/enrollmentGroups", "enrollmentGroupId", "enrollmentGroups", `"adoptExisting":true,`},
	} {
		const on, issuing = `"issueCertificates":true,`, `"certificateValidity":"7d"`
		body := func(members string) string { return `{"` + kind.id + `":"e",` + members + generatedKeys + `}` }
		admin := func(members string, status int, text ...string) {
			t.Helper()
			apitest.Expect(t, b.Call("PUT", "/api/v1/"+kind.admin+"/e", body(members), "If-Match", "*"), status, text...)
		}
		others := func(members string, status int, text ...string) {
			t.Helper()
			apitest.Expect(t, b.As(oli, "PUT", kind.admin+"/e", body(members), "If-Match", "*"), status, text...)
			apitest.Expect(t, b.Do("PUT", kind.service+"/e", body(members), "If-Match", "*"), status, text...)
			bulk := b.Do("POST", kind.service, `{"mode":"update","`+kind.list+`":[`+body(members)+`]}`)
			if succeeded := strings.Contains(bulk.Body.String(), `"isSuccessful":true`); succeeded != (status == 200) {
				t.Errorf("a bulk update with %s: %s", members, bulk.Body)
			}
		}
		apitest.Expect(t, b.As(oli, "PUT", kind.admin+"/e", body(on)), 403, "only an admin")
		apitest.Expect(t, b.Do("PUT", kind.service+"/e", body(on)), 403, "only an admin")
		apitest.Expect(t, b.As(oli, "PUT", kind.admin+"/e", body("")), 201, "!issueCertificates")
		others(on, 403, "only an admin")
		admin(issuing+",", 400, "requires issueCertificates")
		admin(on+`"certificateValidity":"9s",`, 400, "from 10s")
		admin(on, 200, `"certificateValidity":"90d"`)
		admin(on+issuing+",", 200, issuing)

		// Azure's tools either drop the members or send them back.
		for _, kept := range []string{"", on, on + issuing + ",", `"provisioningStatus":"disabled",`} {
			others(kept, 200, issuing)
		}
		for _, refused := range []string{`"issueCertificates":false,`, on + `"certificateValidity":"8d",`, kind.widens} {
			others(refused, 403, "only an admin")
		}
		admin(`"issueCertificates":false,`+issuing+",", 200, "!issueCertificates")
	}
}

func TestAPolicyCannotReplaceTheCertificateOfAnEnrollmentThatIssues(t *testing.T) {
	b := newProvisioningBench(t)
	attestation := func(digit string) string {
		return `"attestation":{"type":"x509","x509":{"clientCertificates":{"primary":{"info":{"sha256Thumbprint":"` + strings.Repeat(digit, 64) + `"}}}}}`
	}
	apitest.Expect(t, b.Call("PUT", "/api/v1/enrollments/e", `{"issueCertificates":true,`+attestation("A")+`}`), 201)
	for members, status := range map[string]int{attestation("A"): 200, attestation("B"): 403, generatedKeys: 403} {
		apitest.Expect(t, b.Do("PUT", "/enrollments/e", "{"+members+"}", "If-Match", "*"), status)
	}
}
