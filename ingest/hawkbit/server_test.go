package hawkbit

import (
	"net/http/httptest"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

func TestHandlesLeavesOtherRoutesAlone(t *testing.T) {
	for path, want := range map[string]bool{
		root: true, root + "/": true, "/devices/controller/v1/d1/configData": true,
		"/DEFAULT/controller/v1": false, "/DEFAULT/controller/v2/d1": false, "/controller/v1/d1": false,
		"/devices/controller": false, "/devices/controller/modules/v1": false, "/devices/controller/messages/events": false,
		"/twins/controller/modules/v1/methods": false, "/0ne00/registrations/controller/register": false,
		"/enrollments/controller/attestationmechanism": false, "/jobs/v2/controller/cancel": false,
	} {
		if got := Handles(httptest.NewRequest("GET", path, nil)); got != want {
			t.Errorf("Handles(%s) = %t", path, got)
		}
	}
}

func TestAuthorizationSchemes(t *testing.T) {
	g := newRig(t, Limits{})
	for header, want := range map[string][3]string{
		"targettoken  k": {"k", "", ""}, "GatewayToken k": {"", "k", ""}, "SharedAccessSignature sr=x": {"", "", "SharedAccessSignature sr=x"}, "": {},
	} {
		g.want(401, "GET", root, "", "Authorization", header)
		g.with(func() {
			if got := [3]string{g.last.Key, g.last.PolicyKey, g.last.Token}; got != want || !g.last.Remote.IsValid() {
				t.Errorf("%q gives %q from %v, want %q", header, got, g.last.Remote, want)
			}
		})
	}
}

func TestAnotherDevicesPathIsUnauthorized(t *testing.T) {
	g := newRig(t, Limits{})
	requests := [][2]string{{"GET", root}, {"GET", offered}, {"GET", stopped}, {"GET", file}, {"HEAD", file},
		{"PUT", root + "/configData"}, {"POST", offered + "/feedback"}, {"POST", stopped + "/feedback"}}
	for _, r := range requests {
		if body := g.want(401, r[0], strings.Replace(r[1], "/d1", "/d2", 1), feedbackOf("closed", "success")).body; strings.Contains(body, "secret") {
			t.Errorf("the response tells the cause: %s", body)
		}
	}
	g.wantAnswers("")
	g.with(func() {
		if len(g.refusals) != len(requests) || g.refusals[0].Client != "d2" {
			t.Errorf("refusals = %v", g.refusals)
		}
	})
}

func TestOnlyTheOpenOfferIsServed(t *testing.T) {
	g := newRig(t, Limits{})
	for _, path := range []string{stopped, root + "/deploymentBase/220000000", root + "/deploymentBase/x", root + "/installedBase/1",
		root + "/softwaremodules/220000000/artifacts/fw.swu", root + "/softwaremodules/220000001/artifacts/..%2Fother.swu"} {
		g.want(404, "GET", path, "")
	}
	g.want(405, "DELETE", file, "")
	for _, offer := range []*campaign.Offer{nil, {Status: campaign.RowWaiting}, {Status: campaign.RowSucceeded}, {Status: campaign.RowFailed}, {Status: campaign.RowUnreached}} {
		if offer != nil {
			offer.ID, offer.Image.FileName = offerID, "fw.swu"
		}
		g.with(func() { g.offer = offer })
		g.want(404, "GET", offered, "")
		g.want(404, "GET", file, "")
		g.want(200, "POST", offered+"/feedback", feedbackOf("closed", "success"))
		if l, ok := g.links()[deploymentBase]; ok {
			t.Errorf("the poll links to %s for the offer %v", l.Href, offer)
		}
	}
	g.wantAnswers("")
}

func TestClosedWithoutAResultIsASuccess(t *testing.T) {
	g := newRig(t, Limits{})
	g.want(200, "POST", offered+"/feedback", feedbackOf("closed", "none"))
	g.wantAnswers("succeeded")
}

func TestFeedbackReachesTheHubOnlyIfItChangesTheStatus(t *testing.T) {
	g := newRig(t, Limits{})
	g.want(200, "POST", root+"/deploymentBase/220000000/feedback", feedbackOf("closed", "success"))
	g.want(200, "POST", stopped+"/feedback", feedbackOf("closed", "success"))
	for _, execution := range []string{"scheduled", "rejected", "canceled"} {
		g.want(200, "POST", offered+"/feedback", feedbackOf(execution, "none"))
	}
	for _, bad := range []string{"", "{", "[]", "{}", feedbackOf("closed", "maybe"), feedbackOf("done", "success"), strings.TrimSuffix(feedbackOf("closed", "success", "a"), "}")} {
		g.want(400, "POST", offered+"/feedback", bad)
	}
	g.wantAnswers("")
	for range 2 {
		g.want(200, "POST", offered+"/feedback", feedbackOf("proceeding", "none"))
	}
	g.want(200, "POST", offered+"/feedback", feedbackOf("closed", "failure", strings.Repeat("é", 100_000), "end!"))
	g.want(200, "POST", offered+"/feedback", feedbackOf("closed", "success"))
	if got, want := g.wantAnswers("installing failed"), strings.Repeat("é", 509)+"\nend!"; got != want {
		t.Errorf("the detail has %d bytes, want the last %d", len(got), len(want))
	}
}

func TestCancellationIsShownUntilItIsAnswered(t *testing.T) {
	for _, c := range [][3]string{{"closed", "success", "cancelled"}, {"closed", "none", "cancelled"}, {"canceled", "none", "cancelled"}, {"rejected", "none", "cancel-rejected"}, {"closed", "failure", "cancel-rejected"}} {
		g := newRig(t, Limits{})
		g.with(func() { g.offer.Status, g.offer.Cancelling = campaign.RowInstalling, true })
		g.want(200, "POST", stopped+"/feedback", feedbackOf("proceeding", "none"))
		links := g.links()
		if got := g.want(200, "GET", links[cancelAction].Href, "").body; got != `{"id":"220000001","cancelAction":{"stopId":"220000001"}}` || links[deploymentBase].Href != "" {
			t.Errorf("cancelAction = %s, links = %v", got, links)
		}
		for range 2 {
			g.want(200, "POST", stopped+"/feedback", feedbackOf(c[0], c[1]))
		}
		g.wantAnswers(c[2])
		if links = g.links(); links[cancelAction].Href != "" || (links[deploymentBase].Href != "") != (c[2] == "cancel-rejected") {
			t.Errorf("links after %v = %v", c, links)
		}
	}
}

func TestConfigData(t *testing.T) {
	g := newRig(t, Limits{})
	wantAsked := func(want bool) {
		t.Helper()
		if _, got := g.links()[configData]; got != want {
			t.Fatalf("the poll asks for attributes: %t, want %t", got, want)
		}
	}
	wantAsked(true)
	for _, c := range []struct {
		body, want string
		writes     int64
	}{
		{`{"data":{}}`, `{}`, 1},
		{`{"data":{"a":"1","os.name $":"x"}}`, `{"a":"1","os_name__":"x"}`, 1},
		{`{"data":{"a":"1"}}`, `{"a":"1","os_name__":"x"}`, 0},
		{`{"mode":"merge","data":{"b":2}}`, `{"a":"1","b":2,"os_name__":"x"}`, 1},
		{`{"mode":"remove","data":{"os.name $":""}}`, `{"a":"1","b":2}`, 1},
		{`{"mode":"REPLACE","data":{"b":2}}`, `{"b":2}`, 1},
		{`{"mode":"replace","data":{"b":2}}`, `{"b":2}`, 0},
	} {
		before, _ := g.Reported(t.Context())
		g.want(200, "PUT", root+"/configData", c.body)
		after, _ := g.Reported(t.Context())
		if got := g.attributes(); got != c.want || after.Version-before.Version != c.writes {
			t.Errorf("%s gives %s with %d writes, want %s with %d", c.body, got, after.Version-before.Version, c.want, c.writes)
		}
		wantAsked(false)
	}
	for _, bad := range []string{``, `{}`, `{"data":[]}`, `{"mode":"add","data":{}}`} {
		g.want(400, "PUT", root+"/configData", bad)
	}
	// A successful update makes the poll ask again, until the device answers with any attributes.
	g.want(200, "POST", offered+"/feedback", feedbackOf("closed", "success"))
	wantAsked(true)
	g.want(200, "PUT", root+"/configData", `{"data":{"b":2}}`)
	wantAsked(false)
}

func FuzzRequest(f *testing.F) {
	f.Add(file, feedbackOf("closed", "failure", "a", "b"))
	f.Add(offered+"/feedback", `{"status":{"execution":"proceeding","details" : [ "a"b" ] } }`)
	f.Fuzz(func(t *testing.T, path, body string) {
		if r := parseRoute(path); r.offerID < 0 || r.offerID >= 1<<31 {
			t.Errorf("offer ID %d", r.offerID)
		}
		if got, _ := parseFeedback([]byte(body)); len(got.detail) > campaign.MaxDetail || !utf8.ValidString(got.detail) {
			t.Errorf("detail %q", got.detail)
		}
		if len(path) <= device.MaxTwinKey/3 && utf8.ValidString(path) {
			g := &rig{twin: device.NewTwin()}
			x := &exchange{device: g, ctx: t.Context()}
			if err := x.writeAttributes("merge", map[string]any{path: "x"}); err != nil {
				t.Errorf("the twin refuses the attribute %q: %v", path, err)
			}
		}
	})
}
