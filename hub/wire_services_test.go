package hub

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

func TestPythonServices(t *testing.T) {
	t.Parallel()
	node := newWireNode(t)
	on := func(line string, test func(n *wiretest.Client)) {
		t.Run(line, func(t *testing.T) { test(node.As(t)) })
	}
	on(`If-Match is "*" or quoted for identities and twins`, func(n *wiretest.Client) {
		n.Device("p1")
		etag := n.Want(200, "GET", "/devices/p1"+wiretest.ServiceVersion, "").Header.Get("ETag")
		n.Want(200, "PUT", "/devices/p1"+wiretest.ServiceVersion, `{"deviceId":"p1","status":"enabled","authentication":{"type":"sas"}}`, "If-Match", etag)
		n.Want(412, "PUT", "/devices/p1"+wiretest.ServiceVersion, `{"deviceId":"p1","authentication":{"type":"sas"}}`, "If-Match", etag)
		n.Want(200, "PUT", "/devices/p1"+wiretest.ServiceVersion, `{"deviceId":"p1","authentication":{"type":"sas"}}`, "If-Match", wiretest.AnyETag)
		twin := n.Twin("p1").Header.Get("ETag")
		n.Want(200, "PATCH", "/twins/p1"+wiretest.ServiceVersion, `{"tags":{"a":1}}`, "If-Match", twin)
		n.Want(412, "PATCH", "/twins/p1"+wiretest.ServiceVersion, `{"tags":{"a":2}}`, "If-Match", twin)
		n.Want(200, "PUT", "/twins/p1"+wiretest.ServiceVersion, `{"tags":{"a":3}}`, "If-Match", wiretest.AnyETag)
		n.Want(204, "DELETE", "/devices/p1"+wiretest.ServiceVersion, "", "If-Match", wiretest.AnyETag)
	})
	on("If-Match is unquoted for configurations and digital twins", func(n *wiretest.Client) {
		const cfg = `{"id":"cfg-p","content":{"deviceContent":{"properties.desired.x":1}},"targetCondition":"","priority":1}`
		n.Want(201, "PUT", "/configurations/cfg-p"+wiretest.ServiceVersion, cfg)
		etag, _ := n.Want(200, "GET", "/configurations/cfg-p"+wiretest.ServiceVersion, "").Member(n.T, "etag").(string)
		n.Want(412, "PUT", "/configurations/cfg-p"+wiretest.ServiceVersion, cfg, "If-Match", "MTIz")
		n.Want(200, "PUT", "/configurations/cfg-p"+wiretest.ServiceVersion, cfg, "If-Match", etag)
		n.Want(200, "PUT", "/configurations/cfg-p"+wiretest.ServiceVersion, cfg, "If-Match", "*")
		n.Want(204, "DELETE", "/configurations/cfg-p"+wiretest.ServiceVersion, "", "If-Match", "*")
		n.Device("p2")
		tag := strings.Trim(n.Want(200, "GET", "/digitaltwins/p2"+wiretest.ServiceVersion, "").Header.Get("ETag"), `"`)
		const patch = `[{"op":"add","path":"/rate","value":1}]`
		n.Want(202, "PATCH", "/digitaltwins/p2"+wiretest.ServiceVersion, patch, "If-Match", tag)
		n.Want(412, "PATCH", "/digitaltwins/p2"+wiretest.ServiceVersion, patch, "If-Match", tag)
		n.Want(202, "PATCH", "/digitaltwins/p2"+wiretest.ServiceVersion, patch, "If-Match", "*")
	})
	on(`a null method payload is sent as "", time-outs are left out`, func(n *wiretest.Client) {
		n.Device("p3")
		c := n.Connect(wiretest.Hello{ID: "p3"})
		c.Subscribe(0, methodCalls)
		called := invoke(n, "p3", `{"methodName":"m","payload":""}`)
		m := c.Received()
		if m.Body != `""` {
			n.T.Errorf("payload %s", m.Body)
		}
		c.Publish(methodAnswers+"200/?$rid="+ridOf(m.Topic), "null")
		if a := <-called; a.Status != 200 || a.Body != `{"status":200,"payload":null}` {
			n.T.Errorf("%d %s", a.Status, a.Body)
		}
	})
	on("empty-string dates break its models", func(n *wiretest.Client) {
		n.Device("p4")
		n.Device("p4/m")
		n.Want(201, "PUT", "/configurations/cfg-d"+wiretest.ServiceVersion, `{"id":"cfg-d","content":{"deviceContent":{"properties.desired.x":1}},"targetCondition":""}`)
		n.Want(200, "PUT", "/jobs/v2/job-d"+wiretest.ServiceVersion, `{"jobId":"job-d","type":"scheduleUpdateTwin","updateTwin":{"tags":{"x":1}},"queryCondition":"deviceId='p4'","startTime":null,"maxExecutionTimeInSeconds":60}`)
		for _, target := range []string{"/devices/p4", "/devices/p4/modules/m", "/twins/p4", "/twins/p4/modules/m", "/configurations/cfg-d", "/jobs/v2/job-d"} {
			a := n.Want(200, "GET", target+wiretest.ServiceVersion, "")
			var members map[string]any
			a.Into(n.T, &members)
			for name, v := range members {
				if strings.Contains(name, "Time") && v == "" {
					n.T.Errorf("%s: %s is empty", target, name)
				}
			}
		}
	})
	on("a request that is repeated while the first is open is one", func(n *wiretest.Client) {
		n.Device("p5")
		c := n.Connect(wiretest.Hello{ID: "p5"})
		c.Subscribe(0, methodCalls)
		const body = `{"methodName":"once","payload":null}`
		answerWith := func(m rawmqtt.Publish, status int) {
			c.Publish(fmt.Sprintf("%s%d/?$rid=%s", methodAnswers, status, ridOf(m.Topic)), "null")
		}
		// The repeated request may come too late to find the first one open, and is
		// then a call of its own.
		for attempt := range 50 {
			id := fmt.Sprintf("r-%d", attempt)
			first := invoke(n, "p5", body, "Request-Id", id)
			m := c.Received()
			again, other := invoke(n, "p5", body, "Request-Id", id), invoke(n, "p5", body, "Request-Id", id+"-other")
			second := c.Received()
			c.Ping()
			answerWith(m, 201)
			answerWith(second, 202)
			if a, b := <-first, <-other; a.Body != `{"status":201,"payload":null}` || b.Body != `{"status":202,"payload":null}` {
				n.T.Fatalf("%d %s, %d %s", a.Status, a.Body, b.Status, b.Body)
			}
			var joined *wiretest.Answer
			hubtest.Eventually(n.T, "the repeated call", func() bool {
				if c.Ping(); len(c.Parked) > 0 {
					answerWith(c.Received(), 203)
				}
				select {
				case joined = <-again:
				default:
				}
				return joined != nil
			})
			if joined.Body == `{"status":201,"payload":null}` {
				return
			}
		}
		n.T.Error("no repeated request joined the first one")
	})
	on("query_scheduled_jobs: the bare array stays", func(n *wiretest.Client) {
		a := n.Want(200, "GET", "/jobs/v2/query"+wiretest.ServiceVersion, "")
		var list []map[string]any
		if a.Into(n.T, &list); a.Header.Get("x-ms-item-type") != "JobResponse" {
			n.T.Error(a.Header)
		}
	})
}

func TestJavaServices(t *testing.T) {
	t.Parallel()
	node := newWireNode(t)
	on := func(line string, test func(n *wiretest.Client)) {
		t.Run(line, func(t *testing.T) { test(node.As(t)) })
	}
	on("twin PATCH is POST with X-HTTP-Method-Override, full of nulls", func(n *wiretest.Client) {
		n.Device("j1")
		n.Want(200, "PATCH", "/twins/j1"+wiretest.ServiceVersion, `{"tags":{"a":1},"properties":{"desired":{"d":1}}}`)
		before := n.Twin("j1")
		const nulls = `"deviceId":null,"generationId":null,"version":null,"etag":null,"configurations":null,"capabilities":null,"connectionState":null`
		override := []string{"X-HTTP-Method-Override", "PATCH"}
		a := n.Want(200, "POST", "/twins/j1"+wiretest.ServiceVersion, `{`+nulls+`,"tags":{},"properties":{"desired":{},"reported":{"$version":4}}}`, override...)
		if a.Body != before.Body {
			n.T.Errorf("empty sections changed\n%s\nto\n%s", before.Body, a.Body)
		}
		a = n.Want(200, "POST", "/twins/j1"+wiretest.ServiceVersion, `{`+nulls+`,"tags":{"b":2},"properties":{"desired":{}}}`, override...)
		if a.Member(n.T, "tags", "b") != 2.0 || a.Member(n.T, "tags", "a") != 1.0 || a.Member(n.T, "properties", "desired", "$version") != 2.0 {
			n.T.Error(a.Body)
		}
	})
	on("creates with what it may not set", func(n *wiretest.Client) {
		a := n.Want(200, "PUT", "/devices/j2"+wiretest.ServiceVersion, `{"deviceId":"j2","generationId":"","etag":"","status":"Enabled","statusReason":"","statusUpdatedTime":"0001-12-30T00:00:00",`+
			`"connectionState":"Disconnected","connectionStateUpdatedTime":"0001-12-30T00:00:00","lastActivityTime":"0001-12-30T00:00:00","cloudToDeviceMessageCount":0,"forceUpdate":false,`+
			`"authentication":{"type":"sas","symmetricKey":{"primaryKey":"","secondaryKey":""}}}`)
		if a.Member(n.T, "status") != "enabled" || a.Member(n.T, "etag") == "" || a.Member(n.T, "generationId") == "" || a.Member(n.T, "lastActivityTime") != "0001-01-01T00:00:00" {
			n.T.Error(a.Body)
		}
		if key, _ := a.Member(n.T, "authentication", "symmetricKey", "primaryKey").(string); len(key) < 40 {
			n.T.Errorf("key %q", key)
		}
	})
	on("ids in URLs are not encoded", func(n *wiretest.Client) {
		for _, id := range []string{"a%41b", "j:3@x", "j#$'()*+,;=!"} {
			path := strings.NewReplacer("#", "%23", "?", "%3F").Replace(id) // what no client can leave as it is
			n.Want(200, "PUT", "/devices/"+path+wiretest.ServiceVersion, fmt.Sprintf(`{"deviceId":%q,"authentication":{"type":"sas"}}`, id))
			if got := n.Want(200, "GET", "/devices/"+path+wiretest.ServiceVersion, "").Member(n.T, "deviceId"); got != id {
				n.T.Errorf("%s became %v", id, got)
			}
			n.Want(200, "GET", "/twins/"+path+wiretest.ServiceVersion, "")
		}
	})
	on("ids in URLs may not even look encoded", func(n *wiretest.Client) {
		a := rawAnswer(n, "PUT /devices/a%b"+wiretest.ServiceVersion, `{"deviceId":"a%b","authentication":{"type":"sas"}}`)
		if a.Status != 200 || a.Member(n.T, "deviceId") != "a%b" {
			n.T.Fatalf("%d %s", a.Status, a.Body)
		}
		if a := rawAnswer(n, "GET /devices/a%b"+wiretest.ServiceVersion, ""); a.Status != 200 || a.Member(n.T, "deviceId") != "a%b" {
			n.T.Errorf("%d %s", a.Status, a.Body)
		}
	})
	on("Request-Id is a counter and not on every call", func(n *wiretest.Client) {
		n.Device("j4")
		c := n.Connect(wiretest.Hello{ID: "j4"})
		c.Subscribe(0, methodCalls)
		// The same number means another call when its body or target is another.
		one, two := invoke(n, "j4", `{"methodName":"m","payload":1}`, "Request-Id", "1"), invoke(n, "j4", `{"methodName":"m","payload":2}`, "Request-Id", "1")
		for range 2 {
			m := c.Received()
			c.Publish(methodAnswers+"200/?$rid="+ridOf(m.Topic), m.Body)
		}
		if a, b := <-one, <-two; a.Body != `{"status":200,"payload":1}` || b.Body != `{"status":200,"payload":2}` {
			n.T.Errorf("%s, %s", a.Body, b.Body)
		}
		if a := n.Twin("j4"); a.Header.Get("x-ms-request-id") == "" {
			n.T.Error("no request id")
		}
	})
	on("job cancel posts {}", func(n *wiretest.Client) {
		n.Want(200, "PUT", "/jobs/v2/job-c"+wiretest.ServiceVersion, `{"jobId":"job-c","type":"scheduleUpdateTwin","updateTwin":{"etag":"*","tags":{"k":"v"},"properties":{"desired":{},"reported":{"ignored":1}}},"queryCondition":"*","startTime":"2999-01-02T03:04:05Z","maxExecutionTimeInSeconds":60}`)
		if a := n.Want(200, "POST", "/jobs/v2/job-c/cancel"+wiretest.ServiceVersion, "{}"); a.Member(n.T, "status") != "cancelled" {
			n.T.Error(a.Body)
		}
	})
	on("job documents leave out what is null, and pending, canceled, type", func(n *wiretest.Client) {
		n.Device("j5")
		n.Want(200, "PUT", "/jobs/v2/job-t"+wiretest.ServiceVersion, `{"jobId":"job-t","type":"scheduleUpdateTwin","updateTwin":{"etag":"*","tags":{"k":"v"}},"queryCondition":"deviceId='j5'","startTime":null,"maxExecutionTimeInSeconds":60}`)
		n.Want(200, "PUT", "/jobs/v2/job-m"+wiretest.ServiceVersion, `{"jobId":"job-m","type":"scheduleDeviceMethod","cloudToDeviceMethod":{"methodName":"m","payload":null,"responseTimeoutInSeconds":5},"queryCondition":"deviceId='j5'","startTime":null,"maxExecutionTimeInSeconds":1}`)
		for id, missing := range map[string]string{"job-t": "cloudToDeviceMethod", "job-m": "updateTwin"} {
			var a *wiretest.Answer
			hubtest.Eventually(n.T, id, func() bool {
				a = n.Want(200, "GET", "/jobs/v2/"+id+wiretest.ServiceVersion, "")
				return a.Member(n.T, "status") == "completed"
			})
			var members map[string]json.RawMessage
			a.Into(n.T, &members)
			if _, there := members[missing]; there || strings.Contains(a.Body, ":null") && nullMember(members) {
				n.T.Errorf("%s: %s", id, a.Body)
			}
			rows := n.Want(200, "POST", "/devices/query"+wiretest.ServiceVersion, `{"query":"SELECT * FROM devices.jobs WHERE devices.jobs.jobId = '`+id+`'"}`)
			var list []map[string]json.RawMessage
			if rows.Into(n.T, &list); len(list) != 1 {
				n.T.Fatalf("%s: %s", id, rows.Body)
			}
			row := list[0]
			_, kind := row["type"]
			_, method := row["cloudToDeviceMethod"]
			_, outcome := row["outcome"]
			status := string(row["status"])
			if kind || nullMember(row) || method != (id == "job-m") || outcome && string(row["outcome"]) == "null" || status == `"pending"` || status == `"canceled"` || row["jobType"] == nil {
				n.T.Errorf("%s: row %s", id, rows.Body)
			}
		}
	})
	on("error numbers in shape 3, or in shape 2 with an empty ExceptionMessage", func(n *wiretest.Client) {
		n.Device("j6")
		wantShape2(n.T, n.Want(404, "POST", "/twins/j6/methods"+wiretest.ServiceVersion, `{"methodName":"m"}`), 404103)
		wantShape3(n.T, n.Want(404, "GET", "/digitaltwins/nobody"+wiretest.ServiceVersion, ""), 404001)
		wantShape1(n.T, n.Want(404, "GET", "/devices/nobody"+wiretest.ServiceVersion, ""), "DeviceNotFound")
	})
	on("a digital twin's ETag is spelled ETag, over HTTP/1.1", func(n *wiretest.Client) {
		n.Device("j7")
		text := rawText(n, "GET /digitaltwins/j7"+wiretest.ServiceVersion, "")
		if !strings.HasPrefix(text, "HTTP/1.1 200") || !strings.Contains(text, "\r\nETag: \"") {
			n.T.Error(text)
		}
		config := n.TLS()
		config.NextProtos = []string{"h2", "http/1.1"}
		nc, err := tls.Dial("tcp", n.Address("https"), config)
		if err != nil {
			n.T.Fatal(err)
		}
		defer nc.Close()
		if got := nc.ConnectionState().NegotiatedProtocol; got != "http/1.1" {
			n.T.Errorf("ALPN %q", got)
		}
	})
	on("getStatistics reads enableDeviceCount", func(n *wiretest.Client) {
		a := n.Want(200, "GET", "/statistics/devices"+wiretest.ServiceVersion, "")
		if v := a.Member(n.T, "enableDeviceCount"); v == nil || v != a.Member(n.T, "enabledDeviceCount") {
			n.T.Error(a.Body)
		}
	})
	on("method defaults are 200 s and 200 s", func(n *wiretest.Client) {
		n.Device("j8")
		called := invoke(n, "j8", `{"methodName":"m","responseTimeoutInSeconds":200,"connectTimeoutInSeconds":200,"payload":null}`)
		c := n.Connect(wiretest.Hello{ID: "j8"})
		c.Subscribe(0, methodCalls)
		m := c.Received()
		c.Publish(methodAnswers+"200/?$rid="+ridOf(m.Topic), "1")
		if a := <-called; a.Body != `{"status":200,"payload":1}` {
			n.T.Errorf("%d %s", a.Status, a.Body)
		}
	})
}

func TestOtherServices(t *testing.T) {
	t.Parallel()
	node := newWireNode(t)
	on := func(line string, test func(n *wiretest.Client)) {
		t.Run(line, func(t *testing.T) { test(node.As(t)) })
	}
	node.Device("o1")
	on("C#: x-ms-item-type is there and right", func(n *wiretest.Client) {
		for query, want := range map[string]string{
			"SELECT * FROM devices": "Twin", "SELECT deviceId FROM devices": "Raw", "SELECT * FROM devices.modules": "Twin",
			"SELECT COUNT() AS n FROM devices": "Raw", "SELECT * FROM devices.jobs": "DeviceJob",
		} {
			if a := n.Want(200, "POST", "/devices/query"+wiretest.ServiceVersion, fmt.Sprintf(`{"query":%q}`, query)); a.Header.Get("x-ms-item-type") != want {
				n.T.Errorf("%s: %q", query, a.Header.Get("x-ms-item-type"))
			}
		}
	})
	on("C#, Java: feedback via /messages/servicebound/feedback", func(n *wiretest.Client) {
		c := n.Connect(wiretest.Hello{ID: "o1"})
		c.Subscribe(1, commandsOf("o1")+"#")
		n.Command("o1", `{"body":"x","messageId":"m-1","ack":"full"}`)
		c.Received()
		var a *wiretest.Answer
		hubtest.Eventually(n.T, "feedback", func() bool {
			a = n.Ask("GET", "/messages/servicebound/feedback"+wiretest.ServiceVersion, "")
			return a.Status == 200
		})
		var list []struct{ OriginalMessageID, StatusCode, DeviceID, EnqueuedTimeUTC, DeviceGenerationID string }
		if a.Into(n.T, &list); len(list) != 1 || list[0].OriginalMessageID != "m-1" || list[0].StatusCode != "Success" || list[0].DeviceID != "o1" || list[0].DeviceGenerationID == "" {
			n.T.Errorf("%s", a.Body)
		}
		lock := strings.Trim(a.Header.Get("ETag"), `"`)
		n.Want(204, "POST", "/messages/servicebound/feedback/"+lock+"/abandon"+wiretest.ServiceVersion, "")
		lock = strings.Trim(n.Want(200, "GET", "/messages/ServiceBound/Feedback/"+wiretest.ServiceVersion, "").Header.Get("ETag"), `"`)
		n.Want(204, "DELETE", "/messages/servicebound/feedback/"+lock+wiretest.ServiceVersion, "")
		n.Want(412, "DELETE", "/messages/servicebound/feedback/"+lock+wiretest.ServiceVersion, "")
	})
	on("IoT Explorer: projection query and STARTSWITH", func(n *wiretest.Client) {
		const projection = "SELECT deviceId as DeviceId, status as Status, lastActivityTime as LastActivityTime, statusUpdatedTime as StatusUpdatedTime, authenticationType as AuthenticationType, " +
			"cloudToDeviceMessageCount as CloudToDeviceMessageCount, connectionState as ConnectionState, capabilities.iotEdge as IotEdge, modelId as ModelId FROM devices WHERE STARTSWITH(devices.deviceId,'o1')"
		var rows []map[string]any
		a := n.Want(200, "POST", "/devices/query"+wiretest.ServiceVersion, fmt.Sprintf(`{"query":%q}`, projection))
		if a.Into(n.T, &rows); len(rows) != 1 || rows[0]["DeviceId"] != "o1" || rows[0]["Status"] != "enabled" || rows[0]["IotEdge"] != false || rows[0]["StatusUpdatedTime"] == nil || rows[0]["AuthenticationType"] != "sas" {
			n.T.Error(a.Body)
		}
	})
	on("IoT Explorer: a service SAS scoped to the path", func(n *wiretest.Client) {
		narrow := credential.Sign(wiretest.Host+"/devices/query", time.Now().Add(time.Hour), n.Owner.Key, n.Owner.KeyName)
		n.Want(200, "POST", "/devices/query"+wiretest.ServiceVersion, `{"query":"SELECT * FROM devices"}`, "Authorization", narrow)
		n.Want(401, "GET", "/devices/o1"+wiretest.ServiceVersion, "", "Authorization", narrow)
	})
	on("paths without case and with one trailing slash", func(n *wiretest.Client) {
		n.Want(200, "GET", "/Devices/o1/"+wiretest.ServiceVersion, "")
		n.Want(200, "GET", "/devices/"+wiretest.ServiceVersion, "")
		n.Want(200, "GET", "/TWINS/o1"+wiretest.ServiceVersion, "")
	})
	on("a body on GET", func(n *wiretest.Client) { n.Want(200, "GET", "/devices/o1"+wiretest.ServiceVersion, "{}") })
}

func nullMember(m map[string]json.RawMessage) bool {
	for name, v := range m {
		if string(v) == "null" && (name == "cloudToDeviceMethod" || name == "updateTwin" || name == "outcome") {
			return true
		}
	}
	return false
}

// rawText sends a request line and body as they are and returns the answer's text.
func rawText(n *wiretest.Client, line, body string) string {
	n.T.Helper()
	nc, err := tls.Dial("tcp", n.Address("https"), n.TLS())
	if err != nil {
		n.T.Fatal(err)
	}
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(hubtest.Patience))
	fmt.Fprintf(nc, "%s HTTP/1.1\r\nHost: %s\r\nAuthorization: %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s",
		line, wiretest.Host, n.Token("", n.Owner.KeyName, n.Owner.Key), len(body), body)
	b, err := io.ReadAll(bufio.NewReader(nc))
	if err != nil {
		n.T.Fatal(err)
	}
	return string(b)
}

var statusLine = regexp.MustCompile(`^HTTP/1.1 (\d+)`)

func rawAnswer(n *wiretest.Client, line, body string) *wiretest.Answer {
	n.T.Helper()
	text := rawText(n, line, body)
	a := new(wiretest.Answer)
	_, a.Body, _ = strings.Cut(text, "\r\n\r\n")
	if m := statusLine.FindStringSubmatch(text); m != nil {
		_, _ = fmt.Sscan(m[1], &a.Status)
	}
	return a
}
