package certificateapi_test

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/features/certificates/certificateapi"
)

const day = 24 * time.Hour

// milanFinder puts the devices whose IDs start with m into every group.
type milanFinder struct{ group.Finder }

func (milanFinder) Watch(context.Context, *group.Group) (group.Members, error) {
	return milanMembers{}, nil
}

type milanMembers struct{ group.Members }

func (milanMembers) Has(id string) bool { return strings.HasPrefix(id, "m") }
func (milanMembers) Len() int           { return 10 }
func (milanMembers) Err() error         { return nil }
func (milanMembers) Close()             {}

type bench struct {
	*catest.Hub
	client *apitest.AdminClient
}

func newBench(t *testing.T) bench {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := catest.NewHub()
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{}, Groups: milanFinder{},
		Routes: func(*api.Admin) []rest.Route {
			return certificateapi.Routes(certificateapi.Options{
				CAs: h.CAs, Issuer: h.Issuer, Registry: h, Groups: milanFinder{}, Revoked: func() {}, Now: h.Now,
				URL: func(path string) string { return "https://hub.test" + path },
			})
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return bench{h, apitest.NewAdminClient(t, admin)}
}

func (b bench) want(status int, method, path, body string, texts ...string) string {
	b.client.T.Helper()
	return apitest.Expect(b.client.T, b.client.Call(method, "/api/v1/"+path, body), status, texts...).Body.String()
}

func TestAnAdminCreatesAndRotatesTheCA(t *testing.T) {
	b := newBench(t)
	company := catest.NewCompanyCA(t, "devices", nil, nil)
	body := func(certificate, key string) string {
		return string(rest.Marshal(certificateapi.NewCA{Certificate: certificate, Key: key}))
	}
	b.want(200, "GET", "device-ca", "", `{"cas":[]}`)
	b.want(409, "POST", "device-ca/rotate", "", "gemello ca create")
	b.want(400, "POST", "device-ca", `{"cert":"x"}`, "cert")
	b.want(400, "POST", "device-ca", body("", company.KeyPEM()), "no certificate")
	b.want(400, "POST", "device-ca", body(company.PEM(), ""), "no private key")
	if got := b.want(201, "POST", "device-ca", body(company.PEM()+company.KeyPEM(), ""), `"imported":true`, `"subject":"CN=devices"`); strings.Contains(got, "PRIVATE") {
		t.Errorf("the response has the key: %s", got)
	}
	b.want(409, "POST", "device-ca", "", "gemello ca rotate")
	b.Enroll(t, "d1", day)
	b.want(200, "POST", "device-ca/rotate", "{}", `"state":"retired"`, `"until":"2027-01-02T00:00:00Z","devices":1`, `"expiring":1`, "self-signed")
	b.Err = device.ErrUnavailable
	b.want(200, "GET", "device-ca", "", `"state":"issuing"`, "cannot count")
}

func TestAnAdminIssuesRevokesAndLifts(t *testing.T) {
	b := newBench(t)
	request := func(validity string) string {
		return string(rest.Marshal(certificateapi.IssueRequest{CSR: catest.PEM("CERTIFICATE REQUEST", catest.CSR(catest.Key(), "other")), Validity: validity}))
	}
	const issue, revocation = "devices/d%231/certificate", "devices/d%231/revocation"
	b.want(404, "POST", issue, request(""), "device create")
	b.Create("d#1")
	b.want(409, "POST", issue, request(""), "gemello ca create")
	b.StartCA(t)
	b.want(400, "PUT", revocation, "", "disable it")
	b.want(400, "POST", issue, `{"csr":"x"}`, "CERTIFICATE REQUEST")
	for _, validity := range []string{"soon", "0s", "9s", "20000d"} {
		b.want(400, "POST", issue, request(validity), "validity")
	}
	b.want(201, "POST", issue, request(""), `"notAfter":"2027-04-01T00:00:00Z"`, "names only d#1", "replaces the keys")
	if by := b.Changes[0]; by.Audit.Actor != "admin" || by.Via != device.ViaAdmin {
		t.Errorf("the change is %+v", by)
	}
	b.want(204, "PUT", revocation, "")
	b.want(200, "GET", "device-certificates?revoked=true", "", `"deviceId":"d#1","state":"revoked"`)
	b.want(409, "POST", issue, request(""), "unrevoke")
	b.want(204, "DELETE", revocation, "")
	b.want(201, "POST", issue, request("2d"), `"notAfter":"2027-01-03T00:00:00Z"`)
}

func TestTheListIsInTheOrderOfExpiryAndKeepsToTheGroup(t *testing.T) {
	b := newBench(t)
	b.StartCA(t)
	for id, days := range map[string]time.Duration{"m3": 1, "x1": 2, "m2": 11, "x2": 20, "m1": 90} {
		b.Enroll(t, id, days*day)
	}
	b.Pass(10 * day)
	var user struct{ Secret string }
	if err := json.Unmarshal([]byte(b.want(201, "POST", "users", `{"name":"ana","role":"viewer","devices":"tags.site = 'milan'"}`)), &user); err != nil {
		t.Fatal(err)
	}
	list := func(secret, query string) (rows []string) {
		for after := ""; ; {
			var page struct {
				Certificates []certificateapi.Holder
				Next         string
			}
			w := apitest.Expect(t, b.client.As(secret, "GET", "device-certificates?limit=2&after="+url.QueryEscape(after)+query, ""), 200)
			if err := json.Unmarshal(w.Body.Bytes(), &page); err != nil || secret == user.Secret && strings.Contains(page.Next, "x") {
				t.Fatalf("got %s, %v", w.Body, err)
			}
			for _, h := range page.Certificates {
				rows = append(rows, h.DeviceID+" "+h.State)
			}
			if after = page.Next; after == "" {
				return rows
			}
		}
	}
	if got := list(apitest.Token, "&expiring=30d"); !slices.Equal(got, []string{"m3 expired", "x1 expired", "m2 overdue", "x2 valid"}) {
		t.Errorf("the admin sees %q", got)
	}
	if got := list(user.Secret, ""); !slices.Equal(got, []string{"m3 expired", "m2 overdue", "m1 valid"}) {
		t.Errorf("the limited user sees %q", got)
	}
	apitest.Expect(t, b.client.As(user.Secret, "GET", "device-ca", ""), 403)
	for _, query := range []string{"expiring=30", "revoked=maybe", "revoked=true&expiring=1d", "limit=x"} {
		b.want(400, "GET", "device-certificates?"+query, "")
	}
}
