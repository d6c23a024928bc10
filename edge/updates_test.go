package edge_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/edge/edgetest"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestChildrenUpdateThroughTheGateway(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const image = "the bytes of an image"
	r := edgetest.New(t, 1)
	for _, id := range []string{"twin", "board", "idle"} {
		r.CreateChild(id)
	}
	r.CreateDevice("stranger")
	r.Gateway.Start()
	root := "https://" + r.Gateway.Addr("https") + campaign.PathPrefix
	ddi := func(want int, method, path, body string, headers ...string) (answer string) {
		t.Helper()
		var status int
		hubtest.Eventually(t, "the gateway to be online", func() bool {
			status, answer = r.Gateway.Do(method, root+path, body, append([]string{"Authorization", "TargetToken " + edgetest.Key}, headers...)...)
			return status != 503
		})
		if status != want {
			t.Fatalf("%s %s: %d %s, want %d", method, path, status, answer, want)
		}
		return answer
	}
	d := r.Connect(t, r.Gateway, "twin")
	d.Subscribe("$iothub/twin/res/#", "$iothub/twin/PATCH/properties/desired/#")
	r.Hub.Must("PUT", "/updates/fw/2.0?fileName=fw.swu", image)
	r.Hub.Must("PUT", "/campaigns/c", `{"update":"fw:2.0","where":"deviceId IN ['twin','board','stranger']","stages":"100%",
		"confirm":"properties.reported.gemelloAttributes.version = '2.0'"}`)

	var patch struct{ GemelloUpdate campaign.Desired }
	if err := json.Unmarshal([]byte(d.Receive("$iothub/twin/PATCH/").Body), &patch); err != nil {
		t.Fatal(err)
	}
	link := patch.GemelloUpdate.URL
	_, file, found := strings.Cut(link, root[strings.LastIndex(root, ":"):])
	if twin := d.Twin(); !found || !strings.Contains(twin, link) {
		t.Fatalf("the patch links to %s, and the twin is %s", link, twin)
	}
	if got := ddi(200, "GET", file, "", "Authorization", r.Token("devices/twin")); got != image {
		t.Errorf("downloaded %q", got)
	}

	// The gateway has the image now, but serves it only to a child with an open offer.
	ddi(404, "GET", strings.Replace(file, "twin", "idle", 1), "")
	ddi(401, "GET", file, "", "Authorization", r.Token("devices/idle"))
	ddi(401, "GET", "stranger", "")
	if status, _ := r.Hub.Do("GET", "https://"+r.Hub.Addr("https")+campaign.PathPrefix+"stranger", "", "Authorization", r.Token("devices/"+edgetest.GatewayID)); status != 401 {
		t.Errorf("the gateway's token got the status %d for a device that is not its child", status)
	}

	var id string
	hubtest.Eventually(t, "the offer", func() bool {
		_, rest, _ := strings.Cut(ddi(200, "GET", "board", ""), root+"board/deploymentBase/")
		id, _, _ = strings.Cut(rest, `"`)
		return id != ""
	})
	action, file := "board/deploymentBase/"+id, "board/softwaremodules/"+id+"/artifacts/fw.swu"
	if got := ddi(200, "GET", action, ""); !strings.Contains(got, root+file) {
		t.Errorf("the deployment is %s", got)
	}
	if got := ddi(206, "GET", file, "", "Range", "bytes=4-"); got != image[4:] {
		t.Errorf("downloaded %q", got)
	}
	if !strings.Contains(r.Gateway.Metrics(), fmt.Sprintf("gemello_edge_firmware_fetched_bytes_total %d\n", len(image))) {
		t.Error("the gateway has not fetched the image exactly once")
	}

	// The board reports success before its reboot, so it is asked for its attributes again.
	ddi(200, "POST", action+"/feedback", `{"status":{"execution":"closed","result":{"finished":"success"}}}`)
	ddi(200, "PUT", "board/configData", `{"data":{"version":"1.0"}}`)
	ddi(404, "GET", file, "")
	if got := ddi(200, "GET", "board", ""); !strings.Contains(got, "configData") || strings.Contains(got, "deploymentBase") {
		t.Errorf("the poll of an unconfirmed device is %s", got)
	}
	ddi(200, "PUT", "board/configData", `{"data":{"version":"2.0"}}`)
	if rows := r.Hub.Must("GET", "/campaigns/c/rows?status=succeeded", ""); !strings.Contains(rows, `"board"`) {
		t.Errorf("the succeeded rows are %s", rows)
	}
}
