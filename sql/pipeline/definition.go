package pipeline

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"

	"github.com/gemello/gemello/windows"
)

// Definition is one pipeline as a user gave it.
//
// Its JSON is what the settings topic holds, and a pipeline's id is a hash of it: who
// changes the text drops the open windows of running pipelines. Spans are in ticks of
// 100 ns there. The yaml names are the keys; a setting with a usage is a flag, too.
type Definition struct {
	Name         string       `json:"name" yaml:"name"`
	Query        string       `json:"query" yaml:"query"`
	Late         windows.Tick `json:"late" yaml:"late" usage:"how far the event time of a record may be behind its arrival time"`
	OutOfOrder   windows.Tick `json:"outOfOrder" yaml:"out_of_order" usage:"how far the event time of a record may be behind the newest event time"`
	Early        windows.Tick `json:"early" yaml:"early" usage:"how far the event time of a record may be ahead of its arrival time"`
	OnLate       string       `json:"onLate,omitempty" yaml:"on_late" usage:"what to do with a late record (its event time is too far behind its arrival time): adjust, drop, side_output or accept"`
	OnOutOfOrder string       `json:"onOutOfOrder,omitempty" yaml:"on_out_of_order" usage:"what to do with an out-of-order record: adjust, drop, side_output or accept"`
	OnEarly      string       `json:"onEarly,omitempty" yaml:"on_early" usage:"what to do with an early record (its event time is too far ahead of its arrival time): side_output, drop or clamp"`
	Key          string       `json:"key,omitempty" yaml:"key" usage:"field that the source topic is partitioned by, or none if the record keys match no field"`
	Arrival      string       `json:"arrival,omitempty" yaml:"arrival" usage:"which time counts as a record's arrival time: record (its timestamp in the log) or read (when the hub first read it)"`
	// Delay is empty except while settings are read: see ExpandDelay.
	Delay string `json:"-" yaml:"delay" print:"never" usage:"how long a window waits for delayed readings, such as 10s; it sets both late and out_of_order, and cannot be combined with them"`
	// Repair is 0 if late readings correct no rows.
	Repair windows.Tick `json:"repair,omitempty" yaml:"repair" usage:"how far back later readings still correct the rows of their windows, such as 14d; with 0s, they correct nothing"`
	// SoFar affects only queries: see package sofar.
	SoFar bool `json:"soFar,omitempty" yaml:"so_far" usage:"let queries and dashboards also see a row for each open tumbling window, such as today's total so far; it needs repair"`
	// Inputs and Outputs say what names of the query stand for.
	Inputs  Names `json:"inputs,omitempty" yaml:"inputs" usage:"map the input names in the query's FROM clauses to topics or to devices (the device messages), such as iot-in=devices"`
	Outputs Names `json:"outputs,omitempty" yaml:"outputs" usage:"map the output names in the query's INTO clauses to topics, such as AlarmQueue=alarms"`
	// Functions is the code of udf.NAME and uda.NAME. In YAML and flags, each is the name of a file.
	Functions Functions `json:"functions,omitempty" yaml:"functions" usage:"JavaScript files of the functions that the query calls as udf.NAME, uda.NAME or actor.NAME, such as hex2Int=hex2Int.js"`
	// StateTTL is 0 if the keys of actors do not expire.
	StateTTL windows.Tick `json:"stateTtl,omitempty" yaml:"state_ttl" usage:"how long the key of an actor keeps its state and timers after its last row; with 0s, it keeps them until the actor clears them"`
	// References are the tables that the query may join.
	References References `json:"references,omitempty" yaml:"references" usage:"reference data that the query joins: CSV or JSON files, or compacted topics, such as sites=sites.csv,limits=topic:limits; sites:id=text declares the type of a column, and limits:registry=URL the schema registry of a topic"`
	// Format and the settings of the formats say how payloads are read: see Payload.
	Format    Format  `json:"format,omitempty" yaml:"format" usage:"format of the input payloads: json, csv, cbor, avro, protobuf, sparkplug, influx or bytes; compression is detected automatically"`
	Delimiter string  `json:"delimiter,omitempty" yaml:"delimiter" usage:"character between the cells of a CSV line, or comma, semicolon, tab, space or pipe (default: comma)"`
	Header    Header  `json:"header,omitempty" yaml:"header" usage:"whether each CSV message begins with a header line (default: true, unless columns is set)"`
	Columns   Columns `json:"columns,omitempty" yaml:"columns" usage:"names of the CSV columns in their order, for messages without a header, such as time,temperature"`
	Proto     Source  `json:"proto,omitempty" yaml:"proto" usage:"the .proto file that defines the payloads of the format protobuf"`
	Message   string  `json:"message,omitempty" yaml:"message" usage:"name of the payloads' message type in the .proto file (default: the file's only message)"`
	Precision string  `json:"precision,omitempty" yaml:"precision" usage:"unit of the timestamps in the format influx: ns, us, ms or s (default: ns)"`
	Decoder   Source  `json:"decoder,omitempty" yaml:"decoder" usage:"JavaScript file that decodes the payloads of the format bytes, such as a LoRaWAN codec with decodeUplink"`
	Schema    Source  `json:"schema,omitempty" yaml:"schema" usage:"the .avsc file that defines the payloads of the format avro, unless they are container files or use a registry"`
	Registry  string  `json:"registry,omitempty" yaml:"registry" usage:"URL of the schema registry that has the schemas of the payloads, for the formats avro, protobuf and json"`
	// ShufflePartitions is 0 in a stored definition that uses all partitions: see ShuffleWidth.
	ShufflePartitions int `json:"shufflePartitions,omitempty" yaml:"shuffle_partitions" usage:"maximum number of partitions that merge the groups and joins that span partitions, up to 1024; with 0, a new pipeline gets 8 and an existing pipeline keeps its number"`
	// Grace is how long closed windows still take late records. People usually say
	// it in the query.
	Grace windows.Tick `json:"grace,omitempty" yaml:"grace" print:"nonzero"`

	// Messages says that the source topics hold the messages of devices in the form of the device
	// log. Only an edge gateway sets it, for the inputs of a pipeline module.
	Messages bool `json:"messages,omitempty"`

	// Shuffle says which of the hub's shuffle topics the pipeline uses, counted from 0. The hub sets it
	// when it stores the definition.
	Shuffle uint8 `json:"shuffle,omitempty"`

	// Actors has the ID of each actor's state, by sql.Actor.ID. The hub sets it when it stores the definition.
	Actors Names `json:"actors,omitempty"`
	// Run tells apart the runs of a pipeline that was edited or started in the past. Two runs never
	// share state. The hub sets it for its cores only.
	Run uint64 `json:"-"`

	// Regroup says that the records of one key may be in several partitions, because the source has
	// gained partitions. The hub sets it for its cores only.
	Regroup bool `json:"-"`
	// RegroupOver extends Regroup to TIMESTAMP BY … OVER, which the runs of earlier releases leave out.
	RegroupOver bool `json:"-"`

	// Former is set by the hub for its cores only.
	Former Former `json:"-"`

	// Assume is for checking a bare script: the functions and reference data that the query uses
	// are assumed to exist. Such a definition cannot run.
	Assume bool `json:"-"`
}

// Defaults of the tolerances (semantics 19).
const (
	DefaultLate  = 5 * windows.Second
	DefaultEarly = 5 * windows.Minute
)

// DefaultShufflePartitions is how many partitions of the shuffle topic a new pipeline uses at most.
const DefaultShufflePartitions = 8

// MaxShufflePartitions is the greatest number of partitions that a hub can have.
const MaxShufflePartitions = 1024

// ShuffleWidth returns how many partitions the pipeline uses of a shuffle topic with the given number.
// The pipeline always uses the first partitions.
func (d *Definition) ShuffleWidth(ofTopic int32) int32 {
	if d.ShufflePartitions > 0 && d.ShufflePartitions < int(ofTopic) {
		return int32(d.ShufflePartitions)
	}
	return ofTopic
}

// DeviceKey returns the member of a topic's records by which repairs tell devices apart. The setting key is none if
// the records of a device can be in several partitions, which does not matter to a repair.
func (d *Definition) DeviceKey() string {
	if d.Key == "" || d.Key == "none" {
		return "deviceId"
	}
	return d.Key
}

// Default has Azure's defaults for times and actions: what a job does there it does
// here, but that early records leave a trace.
func Default() Definition {
	return Definition{Late: DefaultLate, Early: DefaultEarly}.EnsureDefaults()
}

// EnsureDefaults returns the definition with empty settings spelled out, so that
// one that names a default is the same pipeline as one that leaves it out. Spans stay:
// zero is a tolerance like others.
func (d Definition) EnsureDefaults() Definition {
	d.OnLate = cmp.Or(d.OnLate, "adjust")
	d.OnOutOfOrder = cmp.Or(d.OnOutOfOrder, "adjust")
	d.OnEarly = cmp.Or(d.OnEarly, "side_output")
	d.Key = cmp.Or(d.Key, "deviceId")
	d.Arrival = cmp.Or(d.Arrival, "record")
	p := d.Payload()
	d.Delimiter, d.Header, d.Precision = p.Delimiter, p.Header, p.Precision
	return d
}

// Hash identifies the definition with the normalised plan of its query: equal
// hashes keep their state over a restart, a changed one starts anew.
func (d *Definition) Hash(plan string) [32]byte {
	n := d.EnsureDefaults()
	n.Query, n.Inputs, n.Outputs = plan, "", "" // the plan has the topics
	n.Functions = ""                            // and the hashes of the functions that it calls
	n.References = ""                           // their data changes while the pipeline runs
	n.StateTTL = 0                              // like the code of actors, it changes within a run
	n.SoFar = false                             // no core reads it
	b, err := json.Marshal(&n)
	if err != nil {
		panic(err) // a struct of strings and integers
	}
	if d.Run != 0 {
		b = binary.AppendUvarint(b, d.Run)
	}
	return d.Former.keepID(sha256.Sum256(b))
}
