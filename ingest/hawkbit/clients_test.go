package hawkbit

import (
	"encoding/json"
	"io"
	"math"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/campaign"
)

// These tests send what each client sends, and check what each client requires of the responses.
// All three clients treat any status but 200 as an error, except 206 for a range.

// text returns the string at a path of member names and array indexes. It fails for any other type.
func text(t *testing.T, body, path string) string {
	t.Helper()
	var v any
	if err := json.Unmarshal([]byte(body), &v); err != nil {
		t.Fatal(err)
	}
	for key := range strings.SplitSeq(path, ".") {
		if array, ok := v.([]any); ok && key == "0" {
			if len(array) != 1 {
				t.Fatalf("%s: the array has %d elements; the clients accept exactly one", path, len(array))
			}
			v = array[0]
			continue
		}
		object, _ := v.(map[string]any)
		v = object[key]
	}
	s, ok := v.(string)
	if !ok {
		t.Fatalf("%s is %v, want a string in %s", path, v, body)
	}
	return s
}

const firstArtifact = "deployment.chunks.0.artifacts.0."

func TestRAUCUpdaterInstalls(t *testing.T) {
	g := newRig(t, Limits{})
	headers := []string{"Accept", "application/json;charset=UTF-8", "Content-Type", "application/json;charset=UTF-8"}
	const base = "/plant/controller/v1/d1"
	poll := g.want(200, "GET", base, "", headers...).body
	if got := text(t, poll, "config.polling.sleep"); got != "00:05:00" {
		t.Errorf("sleep = %q", got)
	}
	// The updater sends its attributes only if the poll has the link, and names no mode.
	if got := text(t, poll, "_links.configData.href"); got != g.web.URL+base+"/configData" {
		t.Errorf("configData link = %q", got)
	}
	g.want(200, "PUT", base+"/configData", `{"time":"20260101T000000","status":{"result":{"finished":"success"},"execution":"closed"},"data":{"product":"T1"}}`, headers...)

	// It reads the ID as a string, checks the SHA-1, and takes the size as an integer.
	d := g.want(200, "GET", text(t, poll, "_links.deploymentBase.href"), "", headers...).body
	for path, want := range map[string]string{
		"id": "220000001", "deployment.download": "forced", "deployment.update": "forced",
		"deployment.chunks.0.name": "fw", "deployment.chunks.0.version": "2.0", firstArtifact + "hashes.sha1": strings.Repeat("b", 40),
	} {
		if got := text(t, d, path); got != want {
			t.Errorf("%s = %q, want %q", path, got, want)
		}
	}
	if !strings.Contains(d, `"size":100000,`) {
		t.Errorf("the size is not an integer: %s", d)
	}
	href := text(t, d, firstArtifact+"_links.download.href")
	if g.want(200, "GET", href, "", "Accept", "application/octet-stream").body != string(content) {
		t.Error("the download differs from the image")
	}
	// A resumed or streamed bundle is read in ranges.
	if res := g.want(206, "GET", href, "", "Range", "bytes=13-16"); res.body != "3456" || res.header.Get("Content-Range") != "bytes 13-16/100000" {
		t.Errorf("range = %q, %v", res.body, res.header)
	}
	for _, status := range []string{
		`{"result":{"finished":"none"},"execution":"proceeding","details":["downloaded"]}`,
		`{"result":{"finished":"none"},"execution":"proceeding","details":["checksum is correct"]}`,
		`{"result":{"finished":"success"},"execution":"closed","details":["installed"]}`,
	} {
		g.want(200, "POST", base+"/deploymentBase/220000001/feedback", `{"id":"220000001","time":"20260101T000000","status":`+status+`}`, headers...)
	}
	g.wantAnswers("installing succeeded")
}

func TestZephyrInstalls(t *testing.T) {
	g := newRig(t, Limits{})
	// Zephyr's ID is the board's name and a hardware ID. It uses the tenant in lowercase.
	const id = "nrf52840dk_nrf52840-0123456789abcdef0123456789abcdef"
	const base = "/default/controller/v1/" + id
	g.with(func() {
		g.id, g.offer.ID = id, math.MaxInt32
		g.offer.Image.FileName = strings.Repeat("a&b ", 50) + "zephyr.signed.bin"
	})
	// from returns the end of a link, which Zephyr copies to a buffer of a fixed size.
	from := func(href, start string, buffer int) string {
		t.Helper()
		i := strings.Index(href, start)
		if i < 0 || len(href)-i >= buffer {
			t.Fatalf("%q has no part that begins with %s and is shorter than %d bytes", href, start, buffer)
		}
		return href[i:]
	}
	poll := g.want(200, "GET", base, "").body
	if sleep := text(t, poll, "config.polling.sleep"); len(sleep) != 8 {
		t.Errorf("sleep = %q, want 8 characters", sleep)
	}
	const closed = `"status":{"execution":"closed","result":{"finished":"success"}}`
	g.want(200, "PUT", base+"/configData", `{"mode":"merge","data":{"VIN":"0123","hwRevision":"3"},"id":"","time":"",`+closed+`}`)

	action := from(text(t, poll, "_links.deploymentBase.href"), "deploymentBase/", 50)
	d := g.want(200, "GET", base+"/"+action, "").body
	if n, err := strconv.ParseInt(text(t, d, "id"), 10, 32); err != nil || n <= 0 {
		t.Errorf("the ID is not a positive 32-bit number: %d, %v", n, err)
	}
	if text(t, d, "deployment.chunks.0.part") != "bApp" || len(text(t, d, firstArtifact+"hashes.sha256")) != 64 {
		t.Errorf("Zephyr needs the part bApp and a SHA-256: %s", d)
	}
	if strings.Contains(d, `\`) {
		t.Errorf("Zephyr does not decode escapes: %s", d)
	}
	path := from(text(t, d, firstArtifact+"_links.download-http.href"), "/DEFAULT/controller/v1", 200)
	if g.want(200, "GET", path, "").body != string(content) {
		t.Error("the download differs from the image")
	}

	// After the restart, it needs the same offer again, and reports success without any "proceeding".
	text(t, g.want(200, "GET", base, "").body, "_links.deploymentBase.href")
	g.want(200, "POST", base+"/"+action+"/feedback", `{"id":"2147483647",`+closed+`}`)
	g.wantAnswers("succeeded")

	// It confirms a cancellation without reading the cancelAction, at the link's end plus "/feedback".
	g.with(func() { g.offer.Status, g.offer.Cancelling = campaign.RowCancelled, true })
	action = from(text(t, g.want(200, "GET", base, "").body, "_links.cancelAction.href"), "cancelAction/", 50)
	g.want(200, "POST", base+"/"+action+"/feedback", `{"id":"2147483647","time":"",`+closed+`}`)
	g.wantAnswers("succeeded cancelled")
}

func TestSWUpdateReportsFailureWithUnescapedLog(t *testing.T) {
	g := newRig(t, Limits{})
	// SWUpdate installs nothing while the poll asks for attributes.
	g.want(200, "PUT", root+"/configData", `{ "id": "", "status": { "execution": "closed", "details" : [ "" ] }, "data" : { "hw.rev": "1" } }`)
	links := g.links()
	if len(links) != 1 {
		t.Fatalf("links = %v, want only deploymentBase", links)
	}
	d := g.want(200, "GET", links[deploymentBase].Href, "").body
	if name := text(t, d, firstArtifact+"filename"); !strings.HasSuffix(name, ".swu") {
		t.Errorf("SWUpdate skips the file %q", name)
	}
	href := text(t, d, firstArtifact+"_links.download.href")
	if got := g.want(200, "HEAD", href, "").header.Get("Content-Length"); got != "100000" {
		t.Errorf("HEAD gives the size %q", got)
	}
	if got := g.want(206, "GET", href, "", "Range", "bytes=99997-").body; got != "789" {
		t.Errorf("the resumed download is %q", got)
	}
	report := func(finished, execution, details string) {
		g.want(200, "POST", offered+"/feedback", `{ "id": 220000001, "time": "20260101T000000", "status": { "result": { "progress": { "cnt" : 0, "of" : 1 }, "finished": "`+
			finished+`" }, "execution": "`+execution+`", "details" : [ `+details+` ] } }`)
	}
	report("none", "proceeding", " ")
	report("none", "proceeding", "\"a\ttab\"")
	report("failure", "closed", "\"ERROR: cannot open \"x\\y\"\n\",\"bad \xff signature\"")
	if got, want := g.wantAnswers("installing failed"), "ERROR: cannot open \"x\\y\"\n\nbad ? signature"; got != want {
		t.Errorf("detail = %q, want %q", got, want)
	}
}

func TestSWUpdateGetsNoErrorBodyForADownloadThatItCanRetry(t *testing.T) {
	g := newRig(t, Limits{RequestTime: 50 * time.Millisecond})
	g.with(func() { g.outages = math.MaxInt })
	if res, err := g.begin("GET", file, "", "User-Agent", swupdateAgent); err == nil {
		body, _ := io.ReadAll(res.Body)
		res.Body.Close()
		t.Errorf("got status %d and %q, want a closed connection", res.StatusCode, body)
	}
	if g.want(503, "GET", file, "").header.Get("Retry-After") == "" {
		t.Error("other clients get no Retry-After")
	}
}

func TestSleepIsATimeOfDay(t *testing.T) {
	for d, want := range map[time.Duration]string{time.Millisecond: "00:00:01", 90 * time.Second: "00:01:30", 13 * time.Hour: "13:00:00", 48 * time.Hour: "23:59:59"} {
		if got := formatSleep(d); got != want {
			t.Errorf("formatSleep(%v) = %q, want %q", d, got, want)
		}
	}
}

func TestLinksWorkForEveryDeviceID(t *testing.T) {
	g := newRig(t, Limits{})
	hrefs := regexp.MustCompile(`"href":"([^"]*/(?:deploymentBase|softwaremodules)/[^"]*)"`)
	for id, sent := range map[string]string{"a:b+c@d": "a:b+c@d", "a#b?c": url.PathEscape("a#b?c"), "a%41": "a%41", "%41b": "%2541b"} {
		g.with(func() { g.id = id })
		body := g.want(200, "GET", "/t/controller/v1/"+sent, "").body
		for range 2 {
			body = g.want(200, "GET", hrefs.FindStringSubmatch(body)[1], "").body
		}
		if body != string(content) {
			t.Errorf("device %s did not get the image", id)
		}
	}
}

func TestOutageIsNoRefusalForAnIDThatLooksEncoded(t *testing.T) {
	g := newRig(t, Limits{})
	g.want(401, "GET", "/t/controller/v1/a%41", "")
	g.with(func() { g.id, g.busyID = "a%41", "a%41" })
	g.want(503, "GET", "/t/controller/v1/a%41", "")
}
