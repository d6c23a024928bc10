package edge_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/gemello/gemello/edge/edgetest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/relay"
	"github.com/gemello/gemello/persistence/eventlog"
)

// pipelineSite is a gateway with two children, the client module "reader", and pipeline modules.
type pipelineSite struct {
	*edgetest.Rig
	t   *testing.T
	log *eventlog.Log // of the hub
}

type members = map[string]any

func (s *pipelineSite) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *pipelineSite) json(v any) string {
	text, err := json.Marshal(v)
	s.check(err)
	return string(text)
}

func (s *pipelineSite) upload(name, content string) members {
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	s.Hub.Must("PUT", "/edge/files/"+hash, content)
	return members{"file": name, "sha256": hash}
}

// deploy runs pipeline modules with these settings, and waits until the agent reports the texts.
func (s *pipelineSite) deploy(settings map[string]members, report ...string) {
	s.t.Helper()
	modules, routes := members{}, members{
		"raw":   "FROM /messages/* INTO $upstream",
		"chain": `FROM /messages/modules/times/outputs/Stats INTO BrokeredEndpoint("/modules/reader/inputs/rows")`,
	}
	for name, one := range settings {
		modules[name] = members{"type": "pipeline", "status": "running", "restartPolicy": "always", "settings": one}
		routes["to_"+name] = `FROM /messages/* WHERE NOT IS_DEFINED($connectionModuleId) INTO BrokeredEndpoint("/modules/` + name + `/inputs/devices")`
	}
	var deployed struct{ EdgeAgentVersion int }
	s.check(json.Unmarshal([]byte(s.Hub.Must("PUT", "/devices/gw1/deployment", s.json(members{"modulesContent": members{
		"$edgeAgent": members{"properties.desired": members{"schemaVersion": "1.1", "modules": modules}},
		"$edgeHub":   members{"properties.desired": members{"schemaVersion": "1.1", "routes": routes}},
	}}))), &deployed))
	report = append(report, fmt.Sprintf(`"lastDesiredVersion":%d`, deployed.EdgeAgentVersion))
	var twin string
	defer func() {
		if s.t.Failed() {
			s.t.Log(twin)
		}
	}()
	hubtest.Eventually(s.t, fmt.Sprint("the agent reports ", report), func() bool {
		twin = s.Hub.Must("GET", "/twins/gw1/modules/$edgeAgent", "")
		return !slices.ContainsFunc(report, func(text string) bool { return !strings.Contains(twin, text) })
	})
}

// rows returns the rows about the children in a topic of the hub, in order. With a module, it returns
// only that module's messages.
func (s *pipelineSite) rows(topic, module string) (rows []string) {
	ranges, err := s.log.Offsets(s.t.Context(), topic)
	s.check(err)
	for p, r := range ranges {
		s.check(s.log.ScanRange(s.t.Context(), topic, p, r.Start, r.Stable, func(r *eventlog.Record) error {
			sent := slices.ContainsFunc(r.Headers, func(h eventlog.Header) bool {
				return h.Key == "iothub-connection-module-id" && string(h.Value) == module
			})
			if (module == "" || sent) && !strings.Contains(string(r.Value), `"gw1"`) {
				rows = append(rows, string(r.Value))
			}
			return nil
		}))
	}
	return rows
}

// lastRevisions returns the last row for each device and window.
func (s *pipelineSite) lastRevisions(rows []string) []string {
	last := map[[2]string]string{}
	for _, row := range rows {
		var key struct{ DeviceID, WindowEnd string }
		s.check(json.Unmarshal([]byte(row), &key))
		last[[2]string{key.DeviceID, key.WindowEnd}] = row
	}
	return slices.Collect(maps.Values(last))
}

// expectRows waits until there are as many rows as wanted and, if rows may still be revised, until they
// are the wanted ones.
func (s *pipelineSite) expectRows(what string, want []string, revised bool, rows func() []string) {
	s.t.Helper()
	want = slices.Sorted(slices.Values(want))
	var got []string
	defer func() {
		if !slices.Equal(got, want) {
			s.t.Errorf("%s:\n%s\nwant\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}()
	hubtest.Eventually(s.t, what, func() bool {
		if got = rows(); revised {
			got = s.lastRevisions(got)
		}
		slices.Sort(got)
		return slices.Equal(got, want) || !revised && len(got) >= len(want)
	})
}

// The queries of the guide run as modules while the gateway is offline and restarts, and then on the hub
// over the gateway's backlog. The rows of one module are the input of a client module.
func TestPipelineModulesGiveTheRowsOfTheHub(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := &pipelineSite{Rig: edgetest.New(t, 1), t: t}
	var err error
	s.log, err = eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{s.Kafka}})
	s.check(err)
	defer s.log.Close()
	s.CreateChild("d0")
	s.CreateChild("d1")
	s.Hub.Must("PUT", "/devices/gw1/modules/reader", fmt.Sprintf(`{"deviceId":"gw1","moduleId":"reader","authentication":{"type":"sas","symmetricKey":{"primaryKey":%q,"secondaryKey":%[1]q}}}`, edgetest.Key))
	s.Gateway.Start()

	guide, err := os.ReadFile("../docs/guides/edge-event-time.md")
	s.check(err)
	_, waiting, _ := strings.Cut(string(guide), "```sql\n")
	waiting, _, _ = strings.Cut(waiting, "```")
	graceful := waiting + "GRACE Duration(day, 1)"
	const double = "function main(x) { return 2 * x; }"
	const times = `WITH numbered AS (SELECT * FROM devices WHERE i IS NOT NULL)
		SELECT d.deviceId, udf.double(d.i) AS i, s.site, d.IoTHub.CreationTimeUtc AS created INTO stats FROM numbered d JOIN sites s ON d.deviceId = s.id`
	modules := map[string]members{
		"revised": {"query": s.upload("stats.sql", graceful), "onLate": "accept", "onOutOfOrder": "accept"},
		"once":    {"query": waiting, "late": "1d"},
		"times": {"query": times, "functions": members{"double": s.upload("double.js", double)},
			"references": members{"sites": s.upload("sites.csv", "id,site\nd0,north\nd1,south\n")}},
	}
	s.deploy(modules, `"code":200`)
	for name, settings := range map[string]members{
		"revised":  {"query": graceful, "onLate": "accept", "onOutOfOrder": "accept"},
		"once":     {"query": waiting, "late": "1d"},
		"defaults": {"query": waiting},
		"times": {"query": times, "functions": members{"double": double},
			"references": members{"sites": members{"rows": []members{{"id": "d0", "site": "north"}, {"id": "d1", "site": "south"}}}}},
	} {
		settings["name"], settings["outputs"] = name, members{"stats": name}
		s.Hub.Must("PUT", "/pipelines/"+name, s.json(settings))
	}
	hubtest.Eventually(t, "the modules run", func() bool {
		return strings.Count(s.Gateway.Must("GET", "/pipelines", ""), `"state":"running"`) == len(modules)
	})

	for _, id := range []string{"d0", "d1", "gw1/reader"} { // the gateway must know them before the link is cut
		s.Connect(t, s.Gateway, id).Close()
	}

	// Each child sends three messages in each of four minutes, an hour ago. The gateway restarts inside
	// a window. The last message of each child has no time, so the gateway's time closes its last window.
	s.Link.Set(relay.Cut)
	const perChild = 12
	begin := time.Now().UTC().Add(-time.Hour).Truncate(time.Minute)
	timeProperty := map[string]string{"d0": "%24.ctime", "d1": "iothub-creation-time-utc"} // devices use both names
	send := func(from, to int) {
		for _, id := range []string{"d0", "d1"} {
			child := s.Connect(t, s.Gateway, id)
			for i := from; i < to; i++ {
				bag := ""
				if i < perChild {
					bag = timeProperty[id] + "=" + url.QueryEscape(begin.Add(time.Duration(i)*20*time.Second+time.Second).Format(time.RFC3339))
				}
				child.Publish("devices/"+id+"/messages/events/"+bag, fmt.Sprintf(`{"i":%d}`, i))
			}
			child.Close()
		}
	}
	send(0, 5)
	reader := s.Connect(t, s.Gateway, "gw1/reader")
	reader.Subscribe("devices/gw1/modules/reader/inputs/#")
	var chained []string
	for i := range 4 {
		m := reader.Receive("devices/gw1/modules/reader/inputs/rows/")
		if !strings.HasSuffix(m.Topic, "%24.cdid=gw1&%24.cmid=times") {
			t.Errorf("an input has the topic %s", m.Topic)
		}
		if i < 3 {
			reader.Ack(m)
			chained = append(chained, m.Body)
		}
	}
	reader.Twin() // the gateway has read the acknowledgements
	s.Gateway.Stop()
	s.Gateway.Start()
	send(5, perChild+1)
	chained = append(chained, s.readInputsOverAMQP(2*(perChild+1)-len(chained))...)
	s.Link.Set(relay.Up)

	var windows []string
	for i := range 2 * perChild / 3 {
		end := begin.Add(time.Duration(i/2+1) * time.Minute).Format("2006-01-02T15:04:05.0000000Z")
		windows = append(windows, `{"deviceId":"d`+strconv.Itoa(i%2)+`","n":3,"windowEnd":"`+end+`"}`)
	}
	// The window of the last messages may close at any time.
	past := func(rows []string) []string { return slices.DeleteFunc(rows, s.isRecent) }
	for name, want := range map[string][]string{"revised": windows, "once": windows, "times": chained} {
		s.expectRows("the rows of the module "+name, want, name == "revised", func() []string { return past(s.rows("gemello.events", name)) })
		s.expectRows("the rows of the hub's pipeline "+name, want, name == "revised", func() []string { return past(s.rows(name, "")) })
	}
	if text := strings.Join(chained, ""); strings.Contains(text, "null") || !strings.Contains(text, `{"deviceId":"d1","i":24,"site":"south","created":"`) {
		t.Errorf("the rows lack a function's result, reference data or a time: %s", text)
	}

	const warning = "records arrived from an edge gateway"
	hubtest.Eventually(t, "the warning about the backlog", func() bool { return strings.Contains(s.Hub.Must("GET", "/pipelines/defaults", ""), warning) })
	for _, name := range []string{"once", "revised", "times"} {
		if status := s.Hub.Must("GET", "/pipelines/"+name, ""); strings.Contains(status, warning) {
			t.Errorf("a pipeline with the guide's settings has the warning: %s", status)
		}
	}

	// A bad query changes nothing, not even the other modules of its deployment.
	delete(modules, "once")
	modules["bad"] = members{"query": "SELECT udf.missing(i) INTO out FROM devices"}
	s.deploy(modules, `"code":400`, `module \"bad\": line 1, column 8`)
	if !strings.Contains(s.Gateway.Must("GET", "/pipelines", ""), "module.once") {
		t.Error("a deployment that failed has removed a module")
	}
	delete(modules, "bad")
	s.deploy(modules, `"code":200`)
	hubtest.Eventually(t, "the removal of a module", func() bool {
		return !strings.Contains(s.Gateway.Must("GET", "/pipelines", "")+s.Gateway.Must("GET", "/topics", ""), "edge-output.once")
	})
}

// isRecent reports whether a row is of a window that ends in the last half hour or later.
func (s *pipelineSite) isRecent(row string) bool {
	var w struct{ WindowEnd time.Time }
	s.check(json.Unmarshal([]byte(row), &w))
	return time.Since(w.WindowEnd) < 30*time.Minute
}

// readInputsOverAMQP accepts n messages as the module "reader", and returns their bodies.
func (s *pipelineSite) readInputsOverAMQP(n int) (bodies []string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), hubtest.Patience)
	defer cancel()
	conn, err := amqp.Dial(ctx, "amqps://"+s.Gateway.Addr("amqps"), &amqp.ConnOptions{
		TLSConfig: s.Gateway.TLS.Clone(), SASLType: amqp.SASLTypePlain("gw1/reader@sas.127", s.Token("devices/gw1/modules/reader")),
	})
	s.check(err)
	defer conn.Close()
	session, err := conn.NewSession(ctx, nil)
	s.check(err)
	link, err := session.NewReceiver(ctx, "/devices/gw1/modules/reader/messages/events", &amqp.ReceiverOptions{Credit: 3})
	s.check(err)
	for range n {
		m, err := link.Receive(ctx, nil)
		s.check(err)
		if a := m.Annotations; a["x-opt-input-name"] != "rows" || a["iothub-connection-device-id"] != "gw1" || a["iothub-connection-module-id"] != "times" {
			s.t.Errorf("an input has the annotations %v", a)
		}
		s.check(link.AcceptMessage(ctx, m))
		bodies = append(bodies, string(m.GetData()))
	}
	return bodies
}
