package historyapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

func document(id, desired string) device.Document {
	d := device.Document{Twin: device.NewTwin()}
	d.Identity.DeviceID = id
	if _, err := d.Twin.ApplyDesired([]byte(desired), testNow); err != nil {
		panic(err)
	}
	return d
}

func TestEveryBodyIsShownWithoutLoss(t *testing.T) {
	for body, want := range map[string]string{
		"{ \"t\": 1.50,\n \"big\": 12345678901234567890123, \"s\": \"<\\u00e9>\" }": `{"t":1.50,"big":12345678901234567890123,"s":"<\u00e9>"}`,
		`21.50`:     `21.50`,
		`"on"`:      `"on"`,
		`null`:      `null`,
		`on`:        `"on","encoding":"text"`,
		"{\"t\":\n": `"{\"t\":\n","encoding":"text"`,
		"":          `"","encoding":"text"`,
		"\xff\x00":  `"/wA=","encoding":"base64"`,
	} {
		row := message("d", 1, body)
		if body == "" {
			row.Body = nil
		}
		if got, want := string(newMessageLines(nil).appendMessage(nil, &row)), `{"time":"2030-01-02T11:59:59.000Z","body":`+want+"}\n"; got != want {
			t.Errorf("%q gives %s, want %s", body, got, want)
		}
	}
	deepest := message("d", 1, strings.Repeat("[", 10_000)+strings.Repeat("]", 10_000))
	if !json.Valid(newMessageLines(nil).appendMessage(nil, &deepest)) {
		t.Error("the most deeply nested body gives a line that cannot be read")
	}
}

func TestADevicesMessagesInEachFormat(t *testing.T) {
	ofModule := message("d", 20, `{"t":2,"state":"on"}`)
	ofModule.Module, ofModule.Properties = []byte("m"), []byte(`{"topic":"porch"}`)
	b := newBench(t,
		memoryPart{rows: []history.Row{message("d", 100_000, `{"t":0}`), message("d", 30, `{"t":1}`), message("other", 25, `{"t":9}`), message("d", 10, `raw`)}},
		memoryPart{rows: []history.Row{ofModule}},
	)
	const (
		first  = `{"time":"2030-01-02T11:59:30.000Z","body":{"t":1}}` + "\n"
		second = `{"time":"2030-01-02T11:59:40.000Z","body":{"t":2,"state":"on"},"module":"m","properties":{"topic":"porch"}}` + "\n"
		third  = `{"time":"2030-01-02T11:59:50.000Z","body":"raw","encoding":"text"}` + "\n"
	)
	for query, want := range map[string]string{
		"":                         first + second + third,
		"module=m":                 second,
		"from=30s&to=10s":          first + second,
		"from=1893585580000":       second + third,
		"from=start&to=2030-01-02": `{"time":"2030-01-01T08:13:20.000Z","body":{"t":0}}` + "\n",
		"format=csv": "\ufeffdeviceId,EventEnqueuedUtcTime,t,moduleId,mqttTopic,state,body\r\n" +
			"d,2030-01-02T11:59:30.0000000Z,1,,,,\r\nd,2030-01-02T11:59:40.0000000Z,2,m,porch,on,\r\nd,2030-01-02T11:59:50.0000000Z,,,,,raw\r\n",
	} {
		if w := b.Call("GET", "/api/v1/devices/d/history?"+query, ""); w.Code != 200 || w.Body.String() != want {
			t.Errorf("%q: status %d\n%s\nwant\n%s", query, w.Code, w.Body, want)
		}
	}

	w := apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/history", "", "Accept", "application/vnd.apache.parquet"), 200)
	rows, err := parquet.Read[struct {
		T float64 `parquet:"t,optional"`
	}](bytes.NewReader(w.Body.Bytes()), int64(w.Body.Len()))
	if err != nil || len(rows) != 3 || rows[1].T != 2 || apitest.Header(w, "Content-Disposition") != `attachment; filename="d.parquet"` {
		t.Errorf("the Parquet file has the rows %v and the header %v (%v)", rows, w.Header(), err)
	}
}

func TestOnlyAnIDWithoutDeviceAndMessagesIsNotFound(t *testing.T) {
	b := newBench(t, memoryPart{rows: []history.Row{message("deleted", 10, `{}`)}})
	b.devices.docs = []device.Document{document("silent", `{}`)}
	for _, accept := range []string{"", "text/csv", export.FramesType} {
		apitest.Expect(t, b.Call("GET", "/api/v1/devices/deleted/history", "", "Accept", accept), 200, "2030-01-02T11:59:50")
		apitest.Expect(t, b.Call("GET", "/api/v1/devices/silent/history", "", "Accept", accept), 200, "!2030")
		apitest.Expect(t, b.Call("GET", "/api/v1/devices/typo/history", "", "Accept", accept), 404, "DeviceNotFound", "typo", "2030-01-01T12:00:00.000Z")
	}
}

func TestBadParametersOfADevicesHistory(t *testing.T) {
	b := newBench(t)
	for _, query := range []string{"format=json", "from=noon", "from=1893585580", "to=20300102", "from=1h&to=2h", "module=a/b", "skipDamaged=maybe"} {
		apitest.WantAdminError(t, b.Call("GET", "/api/v1/devices/d/history?"+query, ""), 400, "ArgumentInvalid")
	}
	b.down = errors.New("the bucket does not answer")
	apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/history", ""), 503, "the bucket does not answer")
}

func TestADamagedFileIsNamedAndNeverSkippedSilently(t *testing.T) {
	// The first part fills several buffers, so the response has begun when the second part fails.
	b := newBench(t, memoryPart{rows: readings("d", 3000, 100)}, damagedPart("day/lost.parquet", message("d", 50, `{}`)), memoryPart{rows: readings("d", 1, 10)})
	b.warnings = []warning.Coded{{Code: history.BeginsLater, Message: "the history begins later"}}
	send := b.serve()
	get := func(query, accept string) (string, []byte, error) {
		resp, content, err := send(t.Context(), apitest.Token, "GET", "devices/d/history?"+query, "", accept)
		if resp == nil {
			t.Fatal(err)
		}
		return resp.Header.Get(export.HeaderWarnings), content, err
	}

	apitest.Expect(t, b.Call("GET", "/api/v1/devices/d/history?format=csv", ""), 500, "HistoryFileDamaged", "day/lost.parquet", "--skip-damaged")
	if _, content, err := get("", ""); err == nil || !bytes.Contains(content, []byte("\nERROR: the result is incomplete: cannot read the history file day/lost.parquet")) {
		t.Errorf("a plain client got %d bytes and the error %v", len(content), err)
	}
	_, content, _ := get("", export.FramesType)
	if _, err := export.ReadFrames(bytes.NewReader(content), new(bytes.Buffer), func(float64) {}); err == nil || !strings.Contains(err.Error(), "day/lost.parquet") {
		t.Errorf("a client with frames got the error %v", err)
	}

	header, content, err := get("skipDamaged=true", "")
	if err != nil || bytes.Count(content, []byte("\n")) != 3001 || !strings.Contains(header, "begins later") || strings.Count(header, "day/lost.parquet") != 1 {
		t.Errorf("a plain client that skips the file got %d lines and the warnings %s (%v)", bytes.Count(content, []byte("\n")), header, err)
	}
	_, content, _ = get("skipDamaged=true", export.FramesType)
	status, err := export.ReadFrames(bytes.NewReader(content), new(bytes.Buffer), func(float64) {})
	if err != nil || status.Rows != 3001 || len(status.Warnings) != 2 || status.Warnings[1].Code != history.SkippedFile {
		t.Errorf("a client with frames that skips the file got %+v (%v)", status, err)
	}
}

func TestReadsOfDevicesAreShared(t *testing.T) {
	started := make(chan struct{})
	b := newBench(t, stalledPart(started))
	send := b.serve()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	read := func(secret string) {
		running.Go(func() { _, _, _ = send(ctx, secret, "GET", "devices/a/history", "", "") })
	}
	greedy, modest := b.CreateUser("greedy", users.Viewer), b.CreateUser("modest", users.Viewer)
	const places, requests = 3, 8
	for range requests {
		read(greedy)
	}
	for range places {
		<-started
	}
	hubtest.Eventually(t, "the other requests to wait", func() bool { return b.pools.Usage(0)[0].Waiting == requests-places })
	read(modest)
	<-started
	if top := b.pools.Usage(2)[0].Top; len(top) != 2 || top[0].Places != places {
		t.Errorf("the places are held by %v", top)
	}
}
