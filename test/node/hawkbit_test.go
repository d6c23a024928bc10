package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestAHawkbitClientFollowsCampaigns(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := newWireNode(t)
	// The device's name is also a word of the API's paths.
	const id, root, image = "controller", "/plant/controller/v1/controller", "the bytes of an image"
	n.Device(id)
	n.Message(id, "{}")
	n.Must("PUT", "/updates/fw/2.0?fileName=fw.swu", image)
	origin := "https://" + n.Address("https")
	ddi := func(status int, method, target, body string, headers ...string) *wiretest.Answer {
		t.Helper()
		return n.Want(status, method, strings.TrimPrefix(target, origin), body, append(headers, "Authorization", "TargetToken "+n.Keys.Primary.Reveal())...)
	}
	link := func(name string) string {
		href, _ := ddi(200, "GET", root, "").Member(t, "_links", name, "href").(string)
		return href
	}
	awaitLink := func(name string) (href string) {
		t.Helper()
		hubtest.Eventually(t, "the link "+name, func() bool { href = link(name); return href != "" })
		return href
	}
	report := func(action, execution, finished string) {
		t.Helper()
		ddi(200, "POST", action+"/feedback", fmt.Sprintf(`{"status":{"execution":%q,"result":{"finished":%q},"details":["log"]}}`, execution, finished))
	}
	wantAnswer := func(status string, version float64) {
		t.Helper()
		reported, _ := n.Twin(id).Member(t, "properties", "reported").(map[string]any)
		answer, _ := reported["gemelloUpdate"].(map[string]any)
		if answer["status"] != status || answer["version"] != "2.0" || answer["detail"] != "log" || reported["$version"] != version {
			t.Fatalf("reported = %v, want %s in version %v", reported, status, version)
		}
	}
	const definition = `{"update":"fw:2.0","where":"deviceId = 'controller'","stages":"100%"}`

	ddi(200, "PUT", awaitLink("configData"), `{"data":{"board":"a"}}`)
	if got := n.Twin(id).Member(t, "properties", "reported", "gemelloAttributes", "board"); got != "a" || link("configData") != "" {
		t.Errorf("the attribute is %v, or the poll still asks for attributes", got)
	}

	n.Must("PUT", "/campaigns/first", definition)
	first := awaitLink("deploymentBase")
	url, _ := n.Twin(id).Member(t, "properties", "desired", "gemelloUpdate", "url").(string)
	file := url[strings.Index(url, "/DEFAULT/"):]
	if d := ddi(200, "GET", first, "").Body; !strings.Contains(d, `"`+origin+file+`"`) {
		t.Errorf("the deployment does not link to the twin's %s: %s", file, d)
	}
	if whole, rest := ddi(200, "GET", file, "").Body, ddi(206, "GET", file, "", "Range", "bytes=4-").Body; whole != image || rest != image[4:] {
		t.Errorf("downloaded %q and %q", whole, rest)
	}

	// A copy of the offer in another device's twin does not let that device download.
	copied := n.Twin(id).Member(t, "properties", "desired", "gemelloUpdate", "id")
	n.Want(200, "PATCH", "/twins/ready-1"+wiretest.ServiceVersion, fmt.Sprintf(`{"properties":{"desired":{"gemelloUpdate":{"id":%.0f,"name":"fw","version":"2.0"}}}}`, copied))
	ddi(404, "GET", strings.Replace(file, "/v1/"+id, "/v1/ready-1", 1), "")
	n.Want(401, "GET", file, "", "Authorization", n.DeviceToken("ready-1"))
	if refusals := n.Must("GET", "/refusals", ""); !strings.Contains(refusals, `"controller"`) {
		t.Errorf("refusals = %s", refusals)
	}

	report(first, "proceeding", "none")
	report(first, "proceeding", "none")
	wantAnswer("installing", 3)
	report(first, "closed", "success")
	report(first, "closed", "failure")
	wantAnswer("succeeded", 4)
	ddi(404, "GET", file, "")
	hubtest.Eventually(t, "the campaign to complete", func() bool {
		return strings.Contains(n.Must("GET", "/campaigns/first", ""), `"completed"`)
	})

	n.Must("PUT", "/campaigns/second", definition)
	second := awaitLink("deploymentBase")
	report(first, "closed", "failure")
	wantAnswer("succeeded", 4)
	report(second, "proceeding", "none")
	n.Must("POST", "/campaigns/second/cancel", "")
	cancel := awaitLink("cancelAction")
	ddi(200, "GET", cancel, "")
	report(cancel, "closed", "success")
	if link("cancelAction") != "" || link("deploymentBase") != "" {
		t.Error("the poll still links to the cancelled offer")
	}
	if rows := n.Must("GET", "/campaigns/second/rows", ""); !strings.Contains(rows, `"cancelled"`) {
		t.Errorf("rows = %s", rows)
	}
}
