package node

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/features/schemaregistry"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/schemas/schemastest"
)

const (
	orderV1 = `{"type":"record","name":"Order","fields":[{"name":"n","type":"long"}]}`
	orderV2 = `{"type":"record","name":"Order","fields":[{"name":"n","type":"long"},{"name":"color","type":["null","Color"],"default":null}]}`
)

// schemaRig is a hub on a log that the test writes to, with a schema registry.
type schemaRig struct {
	*wiretest.Node
	log      *eventlog.Log
	address  string
	registry *schemastest.Registry
}

func newSchemaRig(t *testing.T) *schemaRig {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	log, server := logtest.Start(t, logtest.Options{})
	r := &schemaRig{log: log, address: server.Addr(), registry: schemastest.Start(t)}
	r.registry.Add(1, "orders-value", orderV1)
	r.start(t)
	r.Must("PUT", "/topics/orders", `{"partitions":1}`)
	return r
}

// start starts a node without local state.
func (r *schemaRig) start(t *testing.T) {
	t.Helper()
	r.Node = startNode(t, features.All(features.Options{}), func(c *config.Config) {
		c.Log.Kafka, c.Secrets.Key, c.Routing.PrivateWebhooks = []string{r.address}, strings.Repeat("6b", config.HubKeyBytes), true
		c.Cluster.Listen = "127.0.0.1:0" // so that a new data directory may join the hub
	})
}

// order returns a record that names a schema, and has some Avro numbers.
func order(id uint32, numbers ...int64) []byte {
	value := binary.BigEndian.AppendUint32([]byte{0}, id)
	for _, n := range numbers {
		value = binary.AppendVarint(value, n)
	}
	return value
}

func (r *schemaRig) produce(topic, key string, values ...[]byte) {
	r.T.Helper()
	a, err := r.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		r.T.Fatal(err)
	}
	defer a.Close()
	for _, v := range values {
		a.Append(r.T.Context(), &eventlog.Record{Topic: topic, Key: []byte(key), Value: v}, func(_ *eventlog.Record, err error) {
			if err != nil {
				r.T.Error(err)
			}
		})
	}
	if err := a.Flush(r.T.Context()); err != nil {
		r.T.Fatal(err)
	}
}

func (r *schemaRig) body(query string) string {
	return fmt.Sprintf(`{"query":%q,"format":"avro","registry":%q}`, query, r.registry.URL)
}

// await waits for as many records as it is given, and then compares their values.
func (r *schemaRig) await(topic string, want ...string) {
	r.T.Helper()
	var got []string
	hubtest.Eventually(r.T, fmt.Sprintf("%d records in %s", len(want), topic), func() bool {
		got = nil
		for _, record := range (&wiretest.Client{Node: r.Node}).Records(topic) {
			got = append(got, string(record.Value))
		}
		return len(got) >= len(want)
	})
	if !slices.EqualFunc(got, want, strings.Contains) {
		r.T.Fatalf("%s has %q, want %q", topic, got, want)
	}
}

func (r *schemaRig) pipeline(name string) pipelineapi.Pipeline {
	return wiretest.AnswerOf[pipelineapi.Pipeline](r.Node, "GET", "/pipelines/"+name, "")
}

func TestAPipelineWaitsForItsRegistryWhileOtherTopicsGoOn(t *testing.T) {
	r := newSchemaRig(t)
	r.registry.Add(7, "Color", `{"type":"enum","name":"Color","symbols":["RED"]}`)
	r.registry.Add(2, "orders-v2", orderV2, "Color")
	r.Must("PUT", "/topics/plain", `{"partitions":1}`)
	r.Must("PUT", "/pipelines/orders", r.body("SELECT n, color INTO rows FROM orders"))
	r.Must("PUT", "/pipelines/plain", `{"query":"SELECT n INTO others FROM plain"}`)
	r.produce("orders", "k", order(1, 1))
	r.await("rows", `{"n":1,"color":null}`)

	r.registry.Status.Store(http.StatusNotFound) // of a proxy, and so no verdict
	r.produce("orders", "k", order(1, 2), nil, order(2, 3, 1, 0), order(1, 4))
	hubtest.Eventually(t, "the reason for the wait", func() bool {
		p := r.pipeline("orders")
		return p.State == "waiting" && strings.Contains(p.Cause, "cannot get the schema 2")
	})
	if _, answer := r.Admin("POST", "/pipelines/try/try?since=2000-01-01T00:00:00Z", r.body("SELECT n INTO o FROM orders")); !strings.Contains(answer, "cannot get the schema 2") {
		t.Errorf("the dry run gives %s", answer)
	}
	r.produce("plain", "k", nil, []byte(`{"n":5}`))
	r.await("others", `{"n":5}`)
	r.await("rows", `{"n":1,`, `{"n":2,`)

	r.registry.Status.Store(0)
	r.await("rows", `{"n":1,`, `{"n":2,`, `{"n":3,"color":"RED"}`, `{"n":4,"color":null}`)
	r.await("gemello.dead-letter")
	if p := r.pipeline("orders"); p.State != "running" || p.Partitions[0].Tombstones != 1 {
		t.Errorf("the pipeline is %s, and has the partitions %+v", p.State, p.Partitions)
	}

	query := "/topics/orders/records?from=start&format=avro&where=color%3D'RED'&registry=" + r.registry.URL
	if got := r.Must("GET", query, ""); strings.Count(got, "\n") != 1 || !strings.Contains(got, `"value":{"n":3,"color":"RED"}`) {
		t.Errorf("tail gives %s", got)
	}
	if got := r.Must("POST", "/pipelines/try/try?since=2000-01-01T00:00:00Z", r.body("SELECT n INTO o FROM orders WHERE color = 'RED'")); !strings.Contains(got, `{"n":3}`) {
		t.Errorf("the dry run gives %s", got)
	}
	for format, value := range map[string]string{"avro": "10", "json": "null"} {
		body := fmt.Sprintf(`{"query":"SELECT SUM(n) AS total FROM orders","payload":{"format":%q,"registry":%q}}`, format, r.registry.URL)
		if got := r.Must("POST", "/sql", body); !strings.Contains(got, `{"total":`+value+`}`) || strings.Contains(got, "could not be read") != (format == "json") {
			t.Errorf("the query over %s gives %s", format, got)
		}
	}
}

func TestAReplayNeedsNoRegistryAndKeepsItsVerdicts(t *testing.T) {
	r := newSchemaRig(t)
	// The window stays open, so a node without state reads all records again.
	const query = "SELECT n, SUM(n) OVER (LIMIT DURATION(hour, 1)) AS total INTO rows FROM orders"
	r.Must("PUT", "/pipelines/orders", r.body(query))
	r.produce("orders", "k", order(1, 1), order(2, 100), order(1, 2))
	r.await("rows", `"total":1}`, `"total":3}`)
	r.await("gemello.dead-letter", "the schema 2, which the schema registry does not have")
	r.registry.Add(2, "late", strings.Replace(orderV1, "Order", "Late", 1))
	r.produce("orders", "k", order(2, 4))
	r.await("rows", `"total":1}`, `"total":3}`, `"total":7}`)

	r.Stop()
	r.registry.Status.Store(http.StatusServiceUnavailable)
	asked := r.registry.Requests.Load()
	r.start(t)
	r.produce("orders", "k", order(2, 8))
	r.await("rows", `"total":1}`, `"total":3}`, `"total":7}`, `"total":15}`)
	if more := r.registry.Requests.Load() - asked; more > 0 {
		t.Errorf("the replay has made %d requests", more)
	}

	r.Must("PUT", "/pipelines/again?from=start", r.body("SELECT n INTO again FROM orders"))
	r.await("again", `{"n":1}`, `{"n":100}`, `{"n":2}`, `{"n":4}`, `{"n":8}`)
}

func TestReferenceDataComesFromATopicWithSchemas(t *testing.T) {
	r := newSchemaRig(t)
	r.Must("PUT", "/topics/plain", `{"partitions":1}`)
	r.produce("orders", "a", order(1, 1))
	r.produce("orders", string(order(8, 2)), order(1, 2))
	r.produce("orders", string(order(9, 2)), nil) // the same key with a newer schema
	r.Must("PUT", "/pipelines/joined", fmt.Sprintf(`{"query":"SELECT p.n, o.n AS known INTO rows FROM plain p LEFT JOIN known o ON p.n = o.n",
		"references":{"known":{"topic":"orders","registry":%q}}}`, r.registry.URL))
	r.produce("plain", "k", []byte(`{"n":1}`), []byte(`{"n":2}`))
	r.await("rows", `{"n":1,"known":1}`, `{"n":2,"known":null}`)

	r.registry.Status.Store(http.StatusServiceUnavailable)
	r.produce("orders", "c", order(2, 3))
	hubtest.Eventually(t, "the problem of the reference", func() bool {
		return strings.Contains(strings.Join(r.pipeline("joined").Remarks, " "), "cannot get the schema 2")
	})
}

func TestOnlyAnAdminIntroducesARegistry(t *testing.T) {
	r := newSchemaRig(t)
	secret := wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", `{"name":"olga","role":"operator"}`).Secret
	operator := func(method, path, body string) (int, string) {
		return r.Do(method, r.Info.Admin+"/api/v1"+path, body, "Authorization", "Bearer "+secret, "Content-Type", "application/json")
	}
	body := r.body("SELECT n INTO rows FROM orders")
	r.produce("orders", "k", order(1, 1))
	for _, call := range [][3]string{
		{"PUT", "/pipelines/p", body},
		{"POST", "/pipelines/p/try?since=2000-01-01T00:00:00Z", body},
		{"POST", "/pipelines/p/check", body},
		{"POST", "/sql", fmt.Sprintf(`{"query":"SELECT * FROM orders","payload":{"registry":%q}}`, r.registry.URL)},
		{"GET", "/topics/orders/records?from=start&registry=" + r.registry.URL, ""},
		{"GET", "/topics/orders/fields?registry=" + r.registry.URL, ""},
	} {
		if _, answer := operator(call[0], call[1], call[2]); !strings.Contains(answer, "does not know the schema registry") || r.registry.Requests.Load() > 0 {
			t.Fatalf("%s %s: %s", call[0], call[1], answer)
		}
	}

	const password = "open-sesame-1234"
	applied := r.Must("PUT", "/pipelines/p?from=start", strings.Replace(body, "http://", "http://key:"+password+"@", 1))
	r.await("rows", `{"n":1}`)
	if got := r.registry.Authorization.Load(); got != "Basic "+base64.StdEncoding.EncodeToString([]byte("key:"+password)) {
		t.Errorf("the registry has got the authorization %q", got)
	}
	stored := applied + r.Must("GET", "/schema-registries", "") + r.Must("GET", "/audit", "")
	ends, _ := r.log.Stable(t.Context(), "gemello.settings")
	err := r.log.ReadRange(t.Context(), "gemello.settings", 0, 0, ends[0], func(record *eventlog.Record) error {
		stored += string(record.Value)
		return nil
	})
	if err != nil || strings.Contains(stored, password) || !strings.Contains(stored, `"sealed"`) {
		t.Errorf("the password is not sealed (%v)", err)
	}
	if status, answer := operator("PUT", "/pipelines/q", body); status != http.StatusOK {
		t.Errorf("an operator cannot name a stored registry: %s", answer)
	}
	if _, answer := r.Admin("PUT", "/pipelines/d", r.body("SELECT n INTO d FROM devices")); !strings.Contains(answer, "one device could then stall") {
		t.Errorf("a query over the devices gets %s", answer)
	}

	r.Must("PUT", "/topics/copy", `{"partitions":1}`)
	r.Must("PUT", "/sinks/s", fmt.Sprintf(`{"topic":"rows","kafka":"local","kafkaTopic":"copy","format":"avro","registry":%q}`, r.registry.URL))
	path := "/schema-registries?url=" + r.registry.URL
	if status, answer := r.Admin("DELETE", path, ""); status != http.StatusConflict || !strings.Contains(answer, "pipeline p, pipeline q, sink s") {
		t.Errorf("deleting a registry in use gives %d %s", status, answer)
	}
	r.Must("DELETE", "/pipelines/p", "")
	r.Must("DELETE", "/pipelines/q", "")
	r.Must("DELETE", "/sinks/s", "")
	r.Must("DELETE", path, "")
	if list := wiretest.AnswerOf[schemaregistry.List](r.Node, "GET", "/schema-registries", ""); len(list.Registries) > 0 {
		t.Errorf("the hub still has %+v", list)
	}
}
