package lint

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// direction bans imports between packages of the module, also through others.
type direction struct {
	from []string
	not  []string
	but  []string // exceptions to not
	why  string
}

// directions is the layout: messages from devices are ingested into the log;
// persistence keeps log and stores; actors own one partition each; the cluster
// says where; api and console show it; cmd connects.
var directions = []direction{
	{from: []string{"device"}, not: []string{"..."}, but: []string{"internal/jsonscan", "internal/mqtttopic", "internal/plainjson"},
		why: "it is at the bottom, so that everything may build on it"},
	{from: []string{"internal/jsonscan", "internal/binread", "internal/plainjson", "internal/plural", "internal/mqtttopic", "internal/rowtable", "windows", "sql/graph", "internal/duration", "internal/invariants", "internal/warning", "persistence", "persistence/pace", "persistence/syncwait"}, not: []string{"..."},
		why: "it is at the bottom, so that everything may build on it"},
	{from: []string{"test/lives/model"}, not: []string{"..."},
		why: "a mistake in code that the model shares with the product would pass every check"},
	{from: []string{"console"}, not: []string{"..."}, but: []string{"internal/share", "internal/turns"},
		why: "it serves pages, which reach the hub only through the admin API"},
	{from: []string{"sql"}, not: []string{"..."}, but: []string{"windows", "sql/civil", "sql/geo", "sql/graph", "sql/jscheck", "sql/jsontext", "sql/library", "sql/syntax", "windows/errkind", "windows/remark", "windows/rowid", "windows/timezone", "internal/jsonscan", "internal/regexcost", "internal/spelling", "internal/plural"},
		why: "text to plan is a pure function"},
	{from: []string{"sql/syntax"}, not: []string{"..."}, but: []string{"windows", "windows/errkind", "sql/civil", "sql/jsontext", "internal/plural", "internal/warning"},
		why: "it turns text into a tree and back, and knows nothing of evaluation"},
	{from: []string{"sql/jsontext"}, not: []string{"..."}, but: []string{"windows", "sql/civil", "internal/jsonscan"},
		why: "a package that only reads or writes JSON should not need the compiler"},
	{from: []string{"sql/...", "!sql/past/..."}, not: []string{"sql/past/...", "persistence/...", "cluster/..."},
		why: "the cores run these packages, so only sql/past reads stored records"},
	{from: []string{"actors/...", "api/...", "sinks/..."}, not: []string{"sql/past/..."},
		why: "a query over the past needs a place and a user's rights, which hub/pastsql provides"},
	{from: []string{"sql/logrecord"}, not: []string{"..."}, but: []string{"windows", "device"},
		why: "every core and its host build on it, whether they run SQL or not"},
	{from: []string{"windows/errkind"}, not: []string{"..."}, but: []string{"windows"},
		why: "every part of the SQL engine builds on it"},
	{from: []string{"windows/rowstore"}, not: []string{"..."}, but: []string{"windows", "windows/stage"},
		why: "every stream operator builds on it"},
	{from: []string{"sql/fields"}, not: []string{"..."}, but: []string{"windows/...", "sql/...", "device", "device/resource", "internal/spelling"},
		why: "it compares a script with payloads, and its caller reads those from the log"},
	{from: []string{"sql/payload"}, not: []string{"..."}, but: []string{"windows/...", "sql/...", "device", "internal/csvrows", "internal/jsonscan"},
		why: "decoding is a pure function of a payload and its format"},
	{from: []string{"sql/udf"}, not: []string{"..."}, but: []string{"windows", "windows/timezone", "sql", "sql/jsontext"},
		why: "it runs one call, and knows neither pipelines nor where their records come from"},
	{from: []string{"actors/partition/..."}, not: []string{"sql/udf"},
		why: "the engine has a clock, so a core gets it as an option"},
	{from: []string{"sql/pipeline"}, not: []string{"..."}, but: []string{"windows", "internal/duration", "internal/jsonscan", "internal/warning"},
		why: "the configuration, the API and the core share it"},
	{from: []string{"device/query", "device/latest"}, not: []string{"..."}, but: []string{"device", "device/latest", "internal/jsonscan", "internal/binread"},
		why: "a condition is a pure function of what it is asked of"},
	{from: []string{"device/enrollment"}, not: []string{"..."}, but: []string{"device", "internal/plainjson"},
		why: "the devices core, the settings and the protocols share it"},
	{from: []string{"device/credential"}, not: []string{"ingest/...", "api/...", "persistence/...", "actors/...", "cluster/..."},
		why: "verification is pure; who asks and where keys are kept is another's"},
	{from: []string{"persistence/eventlog/...", "persistence/recovery"}, not: []string{"actors/...", "windows/...", "sql/...", "ingest/...", "cluster/...", "api/...", "persistence/store"},
		why: "the log knows records, not what they mean"},
	{from: []string{"cluster/...", "persistence/...", "!persistence/history/..."}, not: []string{"windows/..."},
		why: "only the history knows the rows of windows, because it reads result topics as tables"},
	{from: []string{"persistence/eventlog/signin"}, not: []string{"..."}, but: []string{"internal/..."},
		why: "it handles credentials, and knows neither topics nor records"},
	{from: []string{"persistence/logserver/..."}, not: []string{"actors/...", "windows/...", "sql/...", "ingest/...", "cluster/...", "api/...", "persistence/store", "persistence/eventlog"},
		why: "the log is a server like Kafka and knows nothing of its clients"},
	{from: []string{"persistence/store"}, not: []string{"persistence/eventlog", "persistence/logserver/...", "actors/...", "cluster/...", "ingest/...", "api/..."},
		why: "the store never reads the log: its owner tells it what was applied"},
	{from: []string{"cluster"}, not: []string{"actors/...", "persistence/...", "ingest/...", "api/..."},
		why: "it keeps device actors, whatever these do"},
	{from: []string{"cluster/peers"}, not: []string{"..."}, but: []string{"internal/pause", "internal/share", "internal/sockets"},
		why: "it carries bytes between processes and knows nothing of what they mean"},
	{from: []string{"actors/partition/..."}, not: []string{"persistence/...", "cluster/...", "ingest/...", "api/...", "actors"},
		why: "a core sees numbers, records and a state interface, so that it can be replayed"},
	{from: []string{"actors/partition"}, not: []string{"actors/partition/..."}, but: []string{"actors/partition"},
		why: "it is what the cores share"},
	{from: []string{"actors/partition/devices"}, not: []string{"actors/partition/pipelines"},
		why: "each core reads its own records and can be understood without the other"},
	{from: []string{"actors/partition/pipelines"}, not: []string{"actors/partition/devices"},
		why: "each core reads its own records and can be understood without the other"},
	{from: []string{"actors/placement"}, not: []string{"..."},
		why: "who should have a partition is a pure function of what a process has seen"},
	{from: []string{"actors/wire"}, not: []string{"..."},
		why: "it carries messages of any package"},
	{from: []string{"actors/host"}, not: []string{"..."}, but: []string{"actors/partition", "persistence/...", "windows", "device", "internal/fanout", "internal/pause", "internal/nodetime"},
		why: "it keeps any core alive and knows none"},
	{from: []string{"actors/registry"}, not: []string{"actors/...", "cluster/...", "ingest/...", "api/..."}, but: []string{"actors/host", "actors/partition", "actors/partition/devices", "actors/partition/twinhistory", "actors/wire"},
		why: "who asks it is not its business"},
	{from: []string{"actors/settings"}, not: []string{"actors/...", "cluster/...", "ingest/...", "api/..."},
		why: "it keeps values and does nothing about them"},
	{from: []string{"actors/queries", "actors/routing", "actors/fleet"}, not: []string{"actors", "actors/queries", "actors/streams/...", "actors/routing", "actors/fleet", "cluster/...", "ingest/...", "api/..."},
		why: "a node starts and joins them: none knows the others"},
	{from: []string{"actors/streams/..."}, not: []string{"actors", "actors/queries", "actors/routing", "actors/fleet", "cluster/...", "ingest/...", "api/..."},
		why: "a node starts and joins them: none knows the others"},
	{from: []string{"actors/backup"}, not: []string{"actors", "cluster/...", "ingest/...", "api/..."},
		why: "a restore runs without a node"},
	{from: []string{"actors/deviceactor"}, not: []string{"actors/...", "cluster/...", "ingest/...", "api/..."}, but: []string{"actors/host", "actors/partition", "actors/partition/devices", "actors/partition/twinhistory", "actors/registry", "actors/wire", "ingest"},
		why: "device actors reach the log through the registry, and their node through the interfaces in their options"},
	{from: []string{"actors"}, not: []string{"ingest/...", "api/...", "cluster/..."}, but: []string{"ingest", "cluster/peers"},
		why: "hosts are called through interfaces of the caller and call the device actors through their own; of ingest only the session contract is shared"},
	{from: []string{"ingest"}, not: []string{"actors/...", "persistence/...", "cluster/...", "api/..."},
		why: "protocols reach the hub through the interface that ingest declares"},
	{from: []string{"ingest/*", "!ingest/amqp", "features/provisioning/est"}, not: []string{"..."}, but: []string{"ingest", "ingest/mapping/...", "ingest/mqtt/bus", "ingest/mqtt/poller", "ingest/mqtt/replay", "device/...", "internal/..."},
		why: "a protocol can be deleted without touching another or the core"},
	{from: []string{"ingest/amqp"}, not: []string{"..."}, but: []string{"ingest", "ingest/amqp/codec", "ingest/amqp/peer", "ingest/amqp/registration", "device/...", "internal/..."},
		why: "a protocol can be deleted without touching another or the core"},
	{from: []string{"ingest/amqp/registration"}, not: []string{"..."}, but: []string{"ingest", "ingest/amqp/codec", "ingest/amqp/peer", "device/enrollment/..."},
		why: "a device that registers has no session, and reaches only the registrar"},
	{from: []string{"ingest/amqp/codec"}, not: []string{"..."},
		why: "it turns bytes into values and back"},
	{from: []string{"ingest/amqp/peer"}, not: []string{"..."}, but: []string{"ingest/amqp/codec", "ingest", "internal/..."},
		why: "it speaks AMQP and tells who was refused; what messages mean is not its business"},
	{from: []string{"sinks", "sinks/sinktest", "sinks/webhook", "sinks/email", "sinks/kafka", "sinks/notice", "sinks/template"}, not: []string{"actors/...", "api/...", "cluster/...", "hub/...", "ingest/..."},
		why: "a worker delivers any topic, and its caller says which partitions are this node's"},
	{from: []string{"persistence/files/..."}, not: []string{"actors/...", "api/...", "cluster/...", "device/...", "hub/...", "ingest/...", "persistence/..."}, but: []string{"persistence/disk", "persistence/files/..."},
		why: "a blob endpoint knows names and bytes, not who sends them"},
	{from: []string{"api", "api/pipelineapi"}, not: []string{"actors/...", "cluster/...", "persistence/...", "ingest/..."},
		why: "the API calls interfaces that it declares; cmd connects them"},
	{from: []string{"api/client"}, not: []string{"..."}, but: []string{"internal/printable"},
		why: "it reaches a node over HTTP only, so commands and benchmarks can use it without linking the server"},
	{from: []string{"...", "!cmd/...", "!edge/..."}, not: []string{"edge/..."},
		why: "a gateway is built from the parts of a hub, and a hub knows gateways only by their protocol"},
	{from: []string{"edge/...", "!edge", "!edge/edgetest"}, not: []string{"edge", "hub"},
		why: "package edge connects the parts of a gateway to the node"},
	{from: []string{"hub/config"}, not: []string{"hub", "actors", "api/..."},
		why: "it is text and checks: what it configures reads it, not the other way round"},
	{from: []string{"cmd/gemello/*cmd", "cmd/gemello/demo"}, not: []string{"cmd/gemello/..."}, but: []string{"cmd/gemello/cli/...", "cmd/gemello/alarmcmd", "cmd/gemello/demo"},
		why: "what several groups of commands need belongs in package cli"},
	{from: []string{"features/*/*"}, not: []string{"hub"},
		why: "only the top package of a feature connects the feature to the node"},
	{from: []string{"...", "!cmd/...", "!bench/...", "!internal/...", "!edge/edgetest", "!hub/hubtest", "!hub/wiretest", "!sinks/sinktest"},
		not: []string{"bench/...", "cmd/...", "api/apitest", "features/certificates/catest", "features/sso/providertest", "hub/hubtest", "hub/wiretest", "internal/dev/lint", "internal/pki/pkitest", "internal/dev/refdocs", "internal/dev/pgserver/...", "internal/dev/s3server", "internal/dev/testbuild", "internal/rawmqtt/...", "persistence/history/historytest", "persistence/logtest", "persistence/schemas/schemastest", "sinks/sinktest"},
		why: "nothing is built on workloads, commands and test machinery"},
}

// library limits who may import a third-party module.
type library struct {
	prefix string
	by     []string // packages
	tests  []string // packages whose tests may, too; "..." is every package
	why    string
}

var libraries = []library{
	{prefix: "github.com/twmb/franz-go/pkg/kfake",
		why: "it does not keep what the embedded log promises, on which tests run as well"},
	{prefix: "github.com/twmb/franz-go/pkg/kmsg", by: []string{"persistence/logserver/...", "persistence/eventlog/...", "bench/..."}, tests: []string{"persistence/...", "test/node", "bench/verify/torture", "test/conformance"},
		why: "Kafka's wire format stays in persistence"},
	{prefix: "github.com/twmb/franz-go/pkg/kbin", by: []string{"persistence/logserver/...", "persistence/eventlog"}, tests: []string{"persistence/...", "test/conformance"},
		why: "Kafka's wire format stays in persistence"},
	{prefix: "github.com/twmb/franz-go/pkg/kerr", by: []string{"persistence/logserver/...", "persistence/eventlog"}, tests: []string{"..."},
		why: "Kafka's error codes are given a meaning in persistence"},
	{prefix: "github.com/twmb/franz-go/pkg/sr", by: []string{"persistence/schemas/..."},
		why: "one package decides where a registry's credentials go, and which answers are verdicts"},
	{prefix: "github.com/twmb/avro", by: []string{"sql/payload", "sinks/kafka", "bench/..."}, tests: []string{"..."},
		why: "other packages see Avro as JSON"},
	{prefix: "github.com/twmb/franz-go", by: []string{"persistence/eventlog/...", "bench/...", "cmd/gemello/cmdtest"}, tests: []string{"persistence/...", "bench/...", "cmd/...", "hub", "test/node", "sinks", "bench/verify", "bench/verify/torture", "test/conformance", "test/lives", "test/monitoring"},
		why: "fencing and transactions are safe only behind one contract"},
	{prefix: "github.com/cockroachdb/pebble/v2/vfs", by: []string{"persistence/..."}, tests: []string{"..."},
		why: "outside persistence, only tests need another file system"},
	{prefix: "github.com/cockroachdb/pebble", by: []string{"persistence/..."}, tests: []string{"persistence/..."},
		why: "the engine can be replaced in one place"},
	{prefix: "github.com/fxamacker/cbor", by: []string{"actors/wire"}, tests: []string{"sql/payload"},
		why: "what processes tell each other is written and read in one place"},
	{prefix: "github.com/bufbuild/protocompile", by: []string{"sql/payload/protoschema"},
		why: "it can read any file that a .proto file imports, so one package decides what it gets"},
	{prefix: "github.com/hashicorp/memberlist", by: []string{"cluster/peers"}, tests: []string{"cluster/peers"},
		why: "only one package knows members"},
	{prefix: "google.golang.org/grpc", by: []string{"cluster/peers"}, tests: []string{"cluster/peers"},
		why: "it is the transport of the links and nothing else"},
	{prefix: "github.com/asynkron/protoactor-go/cluster", by: []string{"cluster"}, tests: []string{"cluster"},
		why: "its panics are turned into errors in one package"},
	{prefix: "github.com/asynkron/protoactor-go/remote", by: []string{"cluster/peers"}, tests: []string{"cluster/peers"},
		why: "its queues are unbounded and are bounded in one package"},
	{prefix: "github.com/asynkron/protoactor-go", by: []string{"actors", "actors/deviceactor", "cluster", "cluster/peers"}, tests: []string{"actors/deviceactor", "cluster", "cluster/peers"},
		why: "actors are how requests reach a partition and nothing else"},
	{prefix: "github.com/eclipse/paho.golang", by: []string{"ingest/bridge", "bench/...", "cmd/gemello/cmdtest", "test/sdk/paho"}, tests: []string{"ingest/...", "bench/...", "cmd/...", "bench/verify"},
		why: "the MQTT client belongs to the bridge and to simulated devices"},
	{prefix: "github.com/eclipse/paho.mqtt.golang", by: []string{"ingest/bridge"}, tests: []string{"ingest/bridge", "cmd/gemello/released"},
		why: "only the bridge needs a second MQTT client, for brokers without MQTT 5"},
	{prefix: "github.com/Azure/go-amqp", by: []string{"edge/...", "bench/verify", "bench/devices", "bench/register"}, tests: []string{"ingest/amqp/...", "hub/admission", "cmd/gemello/released"},
		why: "it is a client, and the hub is a server: only gateways, simulated devices and tests connect to a hub"},
	{prefix: "github.com/coder/websocket", by: []string{"edge/..."},
		why: "it is the client below a gateway's uplink; the hub has its own small server"},
	{prefix: "github.com/google/go-tpm", by: []string{"device/enrollment/tpm"}, tests: []string{"device/enrollment/tpm"},
		why: "other packages handle TPM keys and activation blobs as bytes"},
	{prefix: "github.com/minio/minio-go", by: []string{"persistence/destination", "internal/dev/s3server"}, tests: []string{"persistence/destination", "sinks/file"},
		why: "its default credentials ask the machine's metadata service, so one package configures it"},
	{prefix: "github.com/wneessen/go-mail", by: []string{"sinks/email"},
		why: "one package decides when a message or a password may be sent without TLS"},
	{prefix: "github.com/coreos/go-oidc", by: []string{"features/sso/provider"},
		why: "one package decides which tokens of an identity provider are valid"},
	{prefix: "golang.org/x/oauth2", by: []string{"features/sso/provider"},
		why: "one package sends the client secret, with timeouts and size limits"},
	{prefix: "github.com/paulmach/orb", by: []string{"sql/geo"}, tests: []string{"sql/geo"},
		why: "queries see shapes and their relations, not the library's types"},
	{prefix: "github.com/jackc/pgx", by: []string{"sinks/postgres", "internal/dev/pgserver/...", "features/postgres/...", "test/sdk/sqltools/pgx"}, tests: []string{"test/pastquery", "sinks/postgres", "test/node", "features/postgres/...", "test/sqlcases"},
		why: "only the PostgreSQL sink, listeners.postgres and their tests speak that protocol"},
	{prefix: "modernc.org/", by: []string{"sql/udf"},
		why: "the JavaScript interpreter needs unsafe memory and is slow to compile, so it stays behind sql.Functions"},
	{prefix: "github.com/spf13", by: []string{"cmd/..."}, tests: []string{"cmd/..."}, why: "flags are read in cmd and handed on as Options"},
	{prefix: "github.com/oklog/run", by: []string{"hub", "cmd/..."}, tests: []string{"cmd/..."}, why: "only a node and its command compose goroutines by it"},
	{prefix: "go.yaml.in/yaml/v3", by: []string{"hub/config", "device/resource", "features/dashboards/dashfile", "features/devicetypes/typefile", "cmd/..."}, tests: []string{"cmd/...", "test/deploy"}, why: "configuration, test cases, dashboards and device types are each read in one place and handed on as Options"},
}

// pure are the packages that never read clocks, start goroutines or use
// randomness.
var pure = []string{"internal/jsonscan", "internal/binread", "internal/plainjson", "internal/plural", "internal/rowtable", "internal/mqtttopic", "device", "device/manifest", "features/pubsub/rules", "edge/agent/lifecycle", "device/enrollment", "device/query", "device/latest", "windows", "sql", "sql/civil", "sql/jsontext", "sql/library", "sql/syntax", "sql/relation", "sql/execution", "sql/logrecord", "sql/twinpath", "windows/timezone", "sql/fields", "sql/payload", "sql/payload/protoschema", "sql/payload/sparkplug", "actors/partition/births", "actors/partition/marks", "sql/pipeline", "sql/actor", "sql/join", "sql/analytic", "sql/pattern", "sql/graph", "windows/errkind", "windows/keyed", "windows/hopping", "windows/stage", "windows/rowstore", "windows/rowid", "actors/partition/twinhistory", "actors/partition/twins", "internal/csvrows", "actors/partition", "actors/partition/devices", "actors/partition/pipelines", "actors/partition/trial", "actors/placement", "device/alarm", "features/alarms/coverage", "features/alarms/tracker", "features/alarms/conditions", "features/alarms/replay", "features/repair/schedule", "windows/reasons"}

// readsFormat reports whether an import is the only kind of library that a pure package may use: the
// payload decoders need Protobuf's wire format and the compiler of .proto files, and the parser of Avro's
// schemas with the codecs of its container files.
func readsFormat(pkg, target string) bool {
	allowed := []string{"google.golang.org/protobuf/", "github.com/bufbuild/protocompile", "github.com/twmb/avro", "github.com/klauspost/compress/"}
	return matchesAny([]string{"sql/payload/..."}, pkg) &&
		slices.ContainsFunc(allowed, func(prefix string) bool { return strings.HasPrefix(target, prefix) })
}

// Imports checks directions and libraries.
func Imports(t *Tree) []string {
	var out []string
	graph := map[string]map[string]string{} // package -> imported package -> where
	for _, f := range t.Files {
		for _, i := range f.AST.Imports {
			target := strings.Trim(i.Path.Value, `"`)
			if pkg, ok := ours(target); ok {
				if !f.Test && pkg != f.Package {
					if graph[f.Package] == nil {
						graph[f.Package] = map[string]string{}
					}
					graph[f.Package][pkg] = t.at(i)
				}
				continue
			}
			if isStandard(target) {
				continue
			}
			if matchesAny(pure, f.Package) && !f.Test && !readsFormat(f.Package, target) {
				out = append(out, fmt.Sprintf("%s: %s imports %s: it is pure and uses the standard library alone", t.at(i), f.Package, target))
			}
			if l := libraryOf(target); l != nil && !l.allows(f.Package, f.Test) {
				out = append(out, fmt.Sprintf("%s: %s imports %s: %s", t.at(i), f.Package, target, l.why))
			}
		}
	}
	for _, from := range slices.Sorted(maps.Keys(graph)) {
		for _, d := range directions {
			if !d.covers(from) {
				continue
			}
			if chain := d.search(graph, from); chain != nil {
				out = append(out, fmt.Sprintf("%s: %s imports %s: %s",
					graph[from][chain[0]], from, strings.Join(chain, ", which imports "), d.why))
			}
		}
	}
	return out
}

func (l *library) allows(pkg string, inTest bool) bool {
	return matchesAny(l.by, pkg) || inTest && (slices.Contains(l.tests, "...") || matchesAny(l.tests, pkg))
}

// libraryOf returns the entry with the longest prefix: the table has the
// narrower one first.
func libraryOf(target string) *library {
	for i := range libraries {
		if strings.HasPrefix(target, libraries[i].prefix) {
			return &libraries[i]
		}
	}
	return nil
}

func (d *direction) covers(pkg string) bool {
	covered := false
	for _, p := range d.from {
		if not, ok := strings.CutPrefix(p, "!"); ok {
			if matches(not, pkg) {
				return false
			}
			continue
		}
		if strings.Contains(p, "*") {
			matched, _ := path.Match(p, pkg) // the patterns are constants
			covered = covered || matched
			continue
		}
		covered = covered || p == "..." || matches(p, pkg)
	}
	return covered
}

func (d *direction) bans(pkg string) bool {
	if matchesAny(d.but, pkg) {
		return false
	}
	return matchesAny(d.not, pkg) || slices.Contains(d.not, "...")
}

// search returns the shortest chain of imports from a package to a banned one.
// Bans on everything stop at the first step: what an exception imports is
// checked by its own entry.
func (d *direction) search(graph map[string]map[string]string, from string) []string {
	type step struct {
		pkg   string
		chain []string
	}
	seen := map[string]bool{from: true}
	queue := []step{{pkg: from}}
	for len(queue) > 0 {
		s := queue[0]
		queue = queue[1:]
		for _, next := range slices.Sorted(maps.Keys(graph[s.pkg])) {
			chain := append(slices.Clone(s.chain), next)
			if d.bans(next) {
				return chain
			}
			if !seen[next] && !slices.Contains(d.not, "...") {
				seen[next] = true
				queue = append(queue, step{next, chain})
			}
		}
	}
	return nil
}
