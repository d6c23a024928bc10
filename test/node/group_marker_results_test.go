package node

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// resultTable is a topic that a pipeline of the same name writes, with the columns note and n.
type resultTable struct{ name, tie, keys, source string }

// resultTables have a device as the only key and among other keys, a tag, and a chain. A writer precedes its reader.
func resultTables() []resultTable {
	return []resultTable{
		{"by-device", "deviceId", "deviceId", "devices"},
		{"by-kind", "deviceId", "kind, deviceId", "devices"},
		{"by-site", "site=tags.site", "$tags.site AS site", "devices"},
		{"by-chain", "deviceId", "deviceId", "[by-device]"},
	}
}

// resultRig is a hub with tied result tables, and two users who may read the rows of Milan.
type resultRig struct {
	*markerRig
	// noon is twelve hours into the current window, so that no window closes during a test.
	noon time.Time
}

func newResultRig(t *testing.T) resultRig {
	t.Helper()
	c := brokerConfig(t)
	c.Listeners.Postgres = "127.0.0.1:0"
	r := resultRig{&markerRig{brokerNode: startBrokerNode(t, c)}, time.Now().UTC().Truncate(time.Hour)}

	r.secrets = map[string]string{"admin": r.createUser("admin")}
	for _, role := range limitedRoles() {
		r.addUser(role, fmt.Sprintf(`"role":%q,"devices":%q,"groupTopics":["by-*"]`, role, inMilan))
	}

	var panels []string
	for _, table := range resultTables() {
		r.applyTable(table)
		r.Must("PATCH", "/topics/"+table.name, fmt.Sprintf(`{"tie":%q,"history":"30d"}`, table.tie))
		panels = append(panels, strings.ReplaceAll(`{"kind":"table","sql":"SELECT note, n, $state FROM TABLE ORDER BY t, note"},
			{"kind":"number","sql":"SELECT SUM(n) AS n FROM TABLE"},{"kind":"columns","sql":"SELECT $start, SUM(n) AS n FROM TABLE GROUP BY $start"}`, "TABLE", "["+table.name+"]"))
	}
	r.Must("PUT", "/dashboards/totals", `{"audience":["everyone"],"range":"5d","variables":[{"name":"note","sql":"SELECT note FROM [by-device] GROUP BY note"}],
		"panels":[{"kind":"table","sql":"SELECT n FROM [by-kind] WHERE note = @note ORDER BY t"},`+strings.Join(panels, ",")+`]}`)
	return r
}

func (r resultRig) addUser(name, rights string) {
	r.secrets[name] = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", fmt.Sprintf(`{"name":"a-%s",%s}`, name, rights)).Secret
}

func (r resultRig) applyTable(table resultTable) { r.applyWriter(table.name, table) }

func (r resultRig) applyWriter(pipeline string, table resultTable) {
	r.T.Helper()
	keys := regexp.MustCompile(` AS \w+`).ReplaceAllString(table.keys, "")
	query := fmt.Sprintf("SELECT %s, System.Timestamp() AS t, MAX(note) AS note, SUM(n) AS n INTO [%s] FROM %s TIMESTAMP BY t GROUP BY %s, TumblingWindow(Duration(hour, 24), Offset(hour, %d))",
		table.keys, table.name, table.source, keys, (r.noon.Hour()+12)%24)
	r.Must("PUT", "/pipelines/"+pipeline, fmt.Sprintf(`{"query":%q,"delay":"1s","repair":"5d","soFar":true}`, query))
}

// addMeter creates a device with a reading for the day before yesterday, and one for the open window.
func (r resultRig) addMeter(id, site, note string, n int) {
	r.T.Helper()
	r.Device(id)
	r.Must("PATCH", "/twins/"+id+"/periods", fmt.Sprintf(`{"tags":{"site":%q},"since":"2020-01-01T00:00:00Z"}`, site))
	r.read(id, note, -2, n)
	r.read(id, note, 0, 10*n)
}

func (r resultRig) read(id, note string, day, n int) {
	r.Message(id, fmt.Sprintf(`{"t":%q,"kind":"power","note":%q,"n":%d}`, r.noon.AddDate(0, 0, day).Format(time.RFC3339), note, n))
}

func sqlProbe(query, options string) string {
	return fmt.Sprintf(`POST sql {"query":%q,"from":"9d"%s}`, query, options)
}

// awaitAnswer waits until a query of a table gives a text.
func (r resultRig) awaitAnswer(user, query, text string) {
	r.T.Helper()
	var answer string
	defer func() {
		if !strings.Contains(answer, text) {
			r.T.Logf("the last answer was %s", answer)
		}
	}()

	hubtest.Eventually(r.T, fmt.Sprintf("%s for %s: %s", text, user, query), func() bool {
		_, answer = r.ask(user, sqlProbe(query, ""))
		return strings.Contains(answer, text)
	})
}

func (r resultRig) awaitTotal(user, topic, total string) {
	r.T.Helper()
	r.awaitAnswer(user, "SELECT SUM(n) AS total FROM ["+topic+"]", `{"total":`+total+`}`)
}

func (r resultRig) awaitTotals(user, total string) {
	r.T.Helper()
	for _, table := range resultTables() {
		r.awaitTotal(user, table.name, total)
	}
}

// resultProbes must all succeed. Those that begin with ! would show other groups to an admin.
func resultProbes() []string {
	probes := []string{"!POST dashboards/totals/data {}", "GET dashboards/totals", "GET topics"}
	for _, table := range resultTables() {
		for _, probe := range []string{
			"!" + sqlProbe("SELECT *, $state, $start FROM TABLE ORDER BY t, note", ""),
			"!" + sqlProbe("SELECT *, $state FROM TABLE ORDER BY t, note", `,"allVersions":true`),
			"!" + sqlProbe("SELECT * FROM TABLE ORDER BY t, note", `,"by":"arrival"`),
			"!" + sqlProbe("SELECT * FROM TABLE ORDER BY t, note", `,"dialect":"postgres"`),
			"!" + sqlProbe("SELECT MIN(note), MAX(note), MIN(n), MAX(n), COUNT(*) FROM TABLE", `,"dialect":"postgres"`),
			"!" + sqlProbe("SELECT (SELECT MAX(note) FROM TABLE) AS other FROM twins", ""),
			"!" + sqlProbe("SELECT CAST(note AS bigint) AS n FROM TABLE WHERE note != 'plain'", ""),
			sqlProbe("SELECT n FROM TABLE WHERE deviceId = '"+outsider+"'", ""),
			sqlProbe("EXPLAIN SELECT SUM(n) AS n FROM TABLE", ""),
			sqlProbe("EXPLAIN ANALYZE SELECT SUM(n) AS n FROM TABLE", ""),
			"GET sql/tables/" + table.name,
		} {
			probes = append(probes, strings.ReplaceAll(probe, "TABLE", `\"`+table.name+`\"`))
		}
	}
	return probes
}

// readResults checks that no answer has the marker, and returns the answers without their clocks.
func (r resultRig) readResults() map[string]string {
	clocks := regexp.MustCompile(`"(from|to|at|now|\w*Ms|etag|version)":("[^"]*"|\d+)|before \d{4}-[\d:TZ-]+`)
	all := map[string]string{}

	for _, role := range limitedRoles() {
		for _, probe := range resultProbes() {
			request := strings.TrimPrefix(probe, "!")
			status, answer := r.ask(role, request)
			r.wantNoMarker(role, request, answer)
			if status != http.StatusOK {
				r.T.Errorf("%s: %s returns %d %.300s", role, request, status, answer)
			}
			all[role+": "+request] = clocks.ReplaceAllString(answer, "")
		}

		tool := mustConnectTool(r.Node, "a-"+role, r.secrets[role])
		queries := []string{"SELECT * FROM information_schema.columns WHERE table_name LIKE 'by-%' ORDER BY table_name, ordinal_position"}
		for _, table := range resultTables() {
			queries = append(queries, fmt.Sprintf("SELECT * FROM %q ORDER BY t, note", table.name))
		}
		for _, query := range queries {
			answer := tool.ask(query)
			r.wantNoMarker(role, query, answer)
			if !strings.Contains(answer, "note") && !strings.Contains(answer, "plain") {
				r.T.Errorf("%s: %s gives %s", role, query, answer)
			}
			all[role+": "+query] = answer
		}
	}
	return all
}

// wantTheAdminToSeeOtherGroups shows that the probes are well aimed, and fills the caches with the marker.
func (r resultRig) wantTheAdminToSeeOtherGroups() {
	probes := append(resultProbes(), "!GET sql/tables/by-device")
	for _, probe := range probes {
		if request, shows := strings.CutPrefix(probe, "!"); shows {
			r.awaitText("admin", request, marker)
		}
	}
}

// wantRecordsToBeClosed checks the ways to read a topic's records, which nothing filters.
func (r resultRig) wantRecordsToBeClosed() {
	for _, role := range limitedRoles() {
		for _, below := range []string{"", "/records?from=start", "/fields", "/connection", "/export?from=1h", "/series?field=n"} {
			if status, answer := r.ask(role, "GET topics/by-device"+below); status != http.StatusForbidden || !strings.Contains(answer, "gemello sql") {
				r.T.Errorf("%s: topics/by-device%s returns %d %.300s", role, below, status, answer)
			}
		}
	}
}

// askKafkaForResults returns the responses to a limited user's requests for the tables.
func (r resultRig) askKafkaForResults() map[string]string {
	return r.askKafka("viewer", []string{"by-device", "by-site", ""}, func(k kmsg.Key) bool { return k == kmsg.Fetch || k == kmsg.ListOffsets || k == kmsg.Metadata })
}

// adminClient returns a Kafka client that lasts until the end of the test.
func (r resultRig) adminClient() *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(r.Info.Kafka[0]), kgo.SASL(scram.Auth{User: "a-admin", Pass: r.secrets["admin"]}.AsSha256Mechanism()))
	if err != nil {
		r.T.Fatal(err)
	}
	r.T.Cleanup(client.Close)
	return client
}

// produce writes a record without a label, as another program would.
func (r resultRig) produce(topic, key, value string) {
	record := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value)}
	if err := r.adminClient().ProduceSync(r.T.Context(), record).FirstErr(); err != nil {
		r.T.Fatal(err)
	}
}

func (r resultRig) recreateWithKafka(topic string) {
	deletion := kmsg.NewPtrDeleteTopicsRequest()
	deletion.TopicNames, deletion.Topics = []string{topic}, []kmsg.DeleteTopicsRequestTopic{{Topic: &topic}}
	creation := kmsg.NewPtrCreateTopicsRequest()
	creation.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 1, ReplicationFactor: 1}}

	for _, request := range []kmsg.Request{deletion, creation} {
		if _, err := r.adminClient().Request(r.T.Context(), request); err != nil {
			r.T.Fatal(err)
		}
	}
}

// TestALimitedUserSeesOnlyTheGroupsRowsOfResultTables asks everything before and after another group has stored rows,
// open rows and doubts.
func TestALimitedUserSeesOnlyTheGroupsRowsOfResultTables(t *testing.T) {
	slowInParallel(t)
	r := newResultRig(t)
	r.addMeter(insider, "milan", "plain", 1)
	r.addMeter("in-2", "milan", "plain", 2)
	r.awaitTotals("viewer", "33")
	alone, kafka := r.readResults(), r.askKafkaForResults()

	r.addMeter(outsider, "rome", marker, 100)
	r.read(outsider, marker, -7, 1) // beyond the setting repair
	r.awaitTotals("admin", "1133")
	for _, table := range resultTables() {
		r.awaitAnswer("admin", "SELECT n FROM ["+table.name+"]", "outdatedRows")
	}
	r.produce("by-device", insider, fmt.Sprintf(`{"deviceId":%q,"note":%q,"%[2]s_field":1}`, insider, marker))

	for _, table := range resultTables() {
		open := "SELECT SUM(n) AS n, MAX(note) AS note FROM [" + table.name + "] WHERE $state = 'open'"
		r.awaitAnswer("admin", open, `{"n":1030,"note":"`+marker+`"}`)
		r.awaitAnswer("viewer", open, `{"n":30,"note":"plain"}`)
	}
	r.wantTheAdminToSeeOtherGroups()

	// The hub also writes files by the clock, which changes the plans of those tables.
	together := r.readResults()
	for request, answer := range together {
		if hasFiles := strings.Contains(request, "EXPLAIN") && !strings.Contains(answer, "Files: 0"); hasFiles {
			delete(alone, request)
			delete(together, request)
		}
	}
	r.wantTheSame("the answers", alone, together)
	r.wantTheSame("the bytes", kafka, r.askKafkaForResults())
	r.wantRecordsToBeClosed()

	// The same again from the columns of files, in which the groups share their pages.
	r.flush()
	r.awaitAnswer("viewer", "EXPLAIN SELECT SUM(n) AS n FROM [by-kind]", "Files: 1")
	maps.DeleteFunc(alone, func(request, _ string) bool { return strings.Contains(request, "EXPLAIN") })
	r.wantTheAdminToSeeOtherGroups()
	r.wantTheSame("the answers from files", alone, r.readResults())

	// A user with the same condition who may read a topic whole shares no cached result with the others.
	r.addUser("whole", fmt.Sprintf(`"role":"viewer","devices":%q,"topics":["by-site"],"groupTopics":["by-*"]`, inMilan))
	r.awaitText("whole", "POST dashboards/totals/data {}", marker)
	r.wantTheSame("the cached answers", alone, r.readResults())

	// The group's own doubts are no secret.
	r.read(insider, "plain", -7, 1)
	r.awaitAnswer("viewer", "SELECT n FROM [by-device]", "outdatedRows")
}

func TestTheRowsOfADeletedDeviceStayHiddenFromItsSuccessor(t *testing.T) {
	slowInParallel(t)
	r := newResultRig(t)
	r.addMeter(insider, "milan", "plain", 1)
	r.addMeter("reused", "rome", marker, 100)
	r.awaitTotals("admin", "1111")

	// Deleting the history also deletes the remains of the twin, but no row of a result table.
	r.Must("DELETE", "/devices/reused", "")
	r.Must("DELETE", "/devices/reused/history", "")
	r.Device("reused")
	r.Must("PATCH", "/twins/reused", `{"tags":{"site":"milan"}}`)
	r.read("reused", "plain", 0, 1000)
	r.awaitAnswer("viewer", "SELECT SUM(n) AS n FROM devices", `{"n":1011}`)

	for _, topic := range []string{"by-device", "by-kind", "by-chain"} {
		r.awaitTotal("viewer", topic, "11")
		r.awaitAnswer("admin", "SELECT note FROM ["+topic+"]", marker)
	}
}

func TestNoRowHoldsAReadingOfADeletedDeviceForItsSuccessor(t *testing.T) {
	slowInParallel(t)
	r := newResultRig(t)
	query := "SELECT deviceId, LASTVALUE(note) AS note INTO [by-held] FROM devices GROUP BY deviceId, TumblingWindow(second, 1) HOLD Duration(hour, 1)"
	r.Must("PUT", "/pipelines/by-held", fmt.Sprintf(`{"query":%q,"repair":"1d","soFar":true}`, query))
	r.Must("PATCH", "/topics/by-held", `{"tie":"deviceId"}`)
	r.addMeter(insider, "milan", "plain", 1)
	r.addMeter("reused", "rome", marker, 100)

	r.Must("DELETE", "/devices/reused", "")
	r.Device("reused")
	r.Must("PATCH", "/twins/reused", `{"tags":{"site":"milan"}}`)

	later := fmt.Sprintf("SELECT note FROM [by-held] WHERE $start > '%s'", time.Now().UTC().Format(time.RFC3339Nano))
	r.awaitAnswer("admin", later, marker)
	r.awaitAnswer("viewer", later, "plain")
	if _, answer := r.ask("viewer", sqlProbe(later, "")); strings.Contains(answer, marker) {
		t.Errorf("the successor's group gets %s", answer)
	}
}

func TestATagsRowsNeedAConditionOnOnlyThatTag(t *testing.T) {
	slowInParallel(t)
	r := newResultRig(t)
	r.addMeter(insider, "milan", "plain", 1)
	r.addMeter("in-2", "turin", "plain", 2)
	r.addMeter(outsider, "rome", marker, 100)
	r.awaitTotals("admin", "1133")

	r.addUser("north", `"role":"viewer","devices":"tags.site IN ['milan', 'turin']","groupTopics":["by-*"]`)
	r.awaitTotals("north", "33")

	r.addUser("floor", `"role":"viewer","devices":"tags.site = 'milan' AND deviceId = 'in-1'","groupTopics":["by-*"]`)
	r.awaitTotal("floor", "by-device", "11")
	r.awaitTotal("floor", "by-site", "null")
	r.awaitAnswer("floor", "SELECT n FROM [by-site]", "otherGrouping")
}

func TestATieThatNoLongerHoldsClosesItsTable(t *testing.T) {
	slowInParallel(t)
	r := newResultRig(t)
	r.addMeter(insider, "milan", "plain", 1)
	r.awaitTotals("viewer", "11")

	wantAnswer := func(user, request string, status int, text string) {
		t.Helper()
		if got, answer := r.ask(user, request); got != status || !strings.Contains(answer, text) {
			t.Errorf("%s: %s returns %d %.400s, want %d and %q", user, request, got, answer, status, text)
		}
	}
	wantClosed := func(topic, note string) {
		t.Helper()
		wantAnswer("viewer", sqlProbe("SELECT * FROM ["+topic+"]", ""), http.StatusForbidden, "ask an admin")
		wantAnswer("viewer", "GET sql/tables/"+topic, http.StatusForbidden, "ask an admin")
		wantAnswer("admin", "GET topics/"+topic, http.StatusOK, note)
	}

	r.addUser("builder", `"role":"operator"`)
	wantAnswer("builder", `PUT topics/by-other {"tie":"deviceId"}`, http.StatusForbidden, "only an admin")
	wantAnswer("admin", `PATCH topics/by-device {"tie":"note"}`, http.StatusBadRequest, "note is no GROUP BY column")

	wantAnswer("admin", `PATCH topics/by-site {"tie":"site"}`, http.StatusBadRequest, "use the tie site=tags.site")

	// An edit gives the column another meaning, also for the reader in the chain.
	r.applyTable(resultTable{name: "by-device", keys: "kind AS deviceId", source: "devices"})
	wantClosed("by-device", "may come from kind in the pipeline by-device")
	wantClosed("by-chain", "may come from kind in the pipeline by-chain")
	r.applyTable(resultTables()[0])
	r.awaitTotal("viewer", "by-chain", "11")

	// Only an admin can say that a member of the payload has the values of a tag.
	r.applyTable(resultTable{name: "by-site", keys: "site", source: "devices"})
	wantClosed("by-site", "may come from site")
	r.Must("PATCH", "/topics/by-site", `{"tie":"site=tags.site"}`)
	r.awaitTotal("viewer", "by-site", "1") // the open row has no site now

	r.applyWriter("second", resultTable{name: "by-site", keys: "site", source: "devices"})
	wantClosed("by-site", "in the pipeline second")
	r.applyWriter("second", resultTable{name: "by-site", keys: "kind", source: "devices"})
	wantClosed("by-site", "site is no GROUP BY column")

	// A topic that a Kafka client has deleted keeps its setting, but that setting is not for the new topic.
	r.recreateWithKafka("by-kind")
	wantClosed("by-kind", "deleted after it had been tied")

	r.Must("PATCH", "/topics/by-chain", `{"tie":"off"}`)
	wantAnswer("viewer", sqlProbe("SELECT * FROM [by-chain]", ""), http.StatusForbidden, "not tied")
}
