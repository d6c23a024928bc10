package agent

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/agent/driver"
)

func (s *site) call(method, payload string) (int, string) {
	status, response := s.agent.method(s.t.Context(), method, []byte(payload))
	if len(response) > device.MaxMethodPayload {
		s.t.Fatalf("the answer has %d bytes", len(response))
	}
	return status, string(response)
}

func TestMethods(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1", "ab=ab:1")
		s.takeSteps()
		now := time.Now()
		s.instance("a").lines = []driver.Line{{Time: now.Add(-26 * time.Hour), Text: "<3> old"}, {Time: now.Add(-time.Hour), Text: "middle"}, {Time: now, Text: "new"}}
		logs := func(filter string) string {
			return `{"schemaVersion":"1.0","items":[{"id":"a","filter":{` + filter + `}}]}`
		}
		for _, c := range []struct{ method, payload, want string }{
			{"ping", "null", "200 "},
			{"UploadModuleLogs", "{}", "501 "},
			{"reboot", "{}", "404 "},
			{"GetModuleLogs", logs(""), `200 [{"id":"a","payload":"<3> old\nmiddle\nnew\n"}]`},
			{"GetModuleLogs", logs(`"tail":1,"since":null`), `200 [{"id":"a","payload":"new\n"}]`},
			{"GetModuleLogs", logs(`"tail":"1","regex":"d"`), `200 [{"id":"a","payload":"middle\n"}]`},
			{"GetModuleLogs", logs(`"loglevel":3`), `200 [{"id":"a","payload":"<3> old\n"}]`},
			{"GetModuleLogs", logs(`"since":"1 day 2 minutes","until":"30m"`), `200 [{"id":"a","payload":"middle\n"}]`},
			{"GetModuleLogs", logs(fmt.Sprint(`"since":`, now.Unix())), `200 [{"id":"a","payload":"new\n"}]`},
			{"GetModuleLogs", logs(`"until":"` + now.Add(-2*time.Hour).Format(time.RFC3339) + `"`), `200 [{"id":"a","payload":"<3> old\n"}]`},
			{"GetModuleLogs", `{"items":{"id":"^A","filter":{"tail":1}}}`, `200 [{"id":"a","payload":"new\n"},{"id":"ab","payload":""}]`},
			{"GetModuleLogs", `{"items":{"id":"a","filter":{"loglevel":3}},"contentType":"json"}`,
				`200 [{"id":"a","payload":"[{\"iothub\":\"hub.example\",\"device\":\"gw\",\"id\":\"a\",\"loglevel\":3,\"text\":\"<3> old\",\"timestamp\":\"1999-12-30T`},
			{"GetModuleLogs", `{"items":{"id":"$edgeAgent","filter":{"regex":"started module=ab"}}}`, `200 [{"id":"edgeAgent","payload":"<6> 2000-01-01T`},
			{"GetModuleLogs", logs(`"since":"soon"`), "400 "},
			{"GetModuleLogs", logs(`"regex":"("`), "400 "},
			{"GetModuleLogs", `{"items":{"id":"a"},"encoding":"zip"}`, "400 "},
			{"GetModuleLogs", `{"items":{"id":"nobody"}}`, "404 "},
			{"GetModuleLogs", `null`, "400 "},
			{"RestartModule", `{"schemaVersion":"2.0","id":"a"}`, "400 "},
			{"RestartModule", `{"schemaVersion":"1.0","id":"edgeHub"}`, "400 "},
			{"RestartModule", `{"schemaVersion":"1.0","id":"nobody"}`, "404 "},
			{"RestartModule", `{"schemaVersion":"1.0","id":"a"}`, "200 "},
		} {
			if status, response := s.call(c.method, c.payload); !strings.HasPrefix(fmt.Sprint(status, " ", response), c.want) {
				s.t.Errorf("%s %s:\n got %d %s\nwant %s", c.method, c.payload, status, response, c.want)
			}
		}
		s.expectSteps("stop a:1, start a:1")
		s.pass(time.Second)
		s.expectReported(agentID, "modules.a.restartCount", "1", "modules.a.runtimeStatus", "running")

		s.breaks("a:1", "start")
		if status, response := s.call("RestartModule", `{"id":"a"}`); status != 500 || !strings.Contains(response, "the port is taken") {
			s.t.Errorf("a restart that fails: %d %s", status, response)
		}
	})
}

func TestLongLogsKeepTheirNewestLines(t *testing.T) {
	withSite(t, func(s *site) {
		s.deploy("one", "a=a:1", "b=b:1")
		lines := []driver.Line{{Text: strings.Repeat("x", 1<<20)}}
		for i := range 3000 {
			lines = append(lines, driver.Line{Text: fmt.Sprint(strings.Repeat("\x01\"", 100), i)})
		}
		s.instance("a").lines, s.instance("b").lines = lines, lines
		for _, options := range []string{`"encoding":"none"`, `"contentType":"json"`, `"encoding":"gzip"`} {
			_, response := s.call("GetModuleLogs", `{"items":{"id":"^[ab]$"},`+options+`}`)
			var answers []logAnswer
			if err := json.Unmarshal([]byte(response), &answers); err != nil || len(answers) != 2 {
				s.t.Fatalf("%s: %v: %.200s", options, err, response)
			}
			a := answers[0]
			if a.Payload == nil {
				r, err := gzip.NewReader(bytes.NewReader(a.PayloadBytes))
				if err != nil {
					s.t.Fatal(err)
				}
				text, _ := io.ReadAll(r)
				a.Payload = new(string(text))
			}
			if !a.Truncated || !strings.Contains(*a.Payload, "2999") || !strings.Contains(*a.Payload, "2970") {
				s.t.Errorf("%s: truncated %v, %d bytes", options, a.Truncated, len(*a.Payload))
			}
		}
	})
}

func FuzzLogsRequest(f *testing.F) {
	f.Add(`{"schemaVersion":"1.0","items":[{"id":"a","filter":{"tail":1,"since":"1d 2 hours","until":17,"loglevel":"3","regex":"x+"}}],"encoding":"gzip"}`)
	f.Fuzz(func(t *testing.T, payload string) {
		r, err := parseLogsRequest([]byte(payload), time.Unix(0, 0))
		if err == nil && (len(r.items) == 0 || r.items[0].id == "" || r.items[0].Tail < 0) {
			t.Fatalf("accepted %+v", r)
		}
	})
}
