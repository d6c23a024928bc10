package cases

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"
)

func TestCasesReadTheFormatsOfOffTheShelfDevices(t *testing.T) {
	files := map[string]string{
		"plug.proto": `syntax = "proto3"; message Reading { int32 v = 1; }`,
		"v.avsc":     `{"type":"record","name":"R","fields":[{"name":"v","type":"int"}]}`,
		"in.avro":    "Obj\x01\x02\x16avro.schema\x82\x01" + `{"type":"record","name":"R","fields":[{"name":"v","type":"int"}]}` + "\x00sixteen bytes ..\x02\x02\x0esixteen bytes ..",
		"in.bin":     "\x08\x07",
		"in.lp":      "# a comment\nm,host=a v=1i 1709546400\nm,host=a v=2i 1709546401\n",
		"codec.js": `function decodeUplink(input) {
			return input.fPort === 2 ? {data: {v: input.bytes[0], t: "2024-03-04T10:00:00Z"}} : {errors: ["unknown FPort"]};
		}`,
	}
	const (
		protobuf = "query: SELECT v INTO o FROM devices\nformat: protobuf\nproto: plug.proto\n"
		avro     = "query: SELECT v INTO o FROM orders\nformat: avro\nexpect: [{v: 7}]\n"
		registry = avro + "registry: https://registry.example.com\ninputs: [!hex 00000000050e]\n"
		influx   = "query: SELECT tags.host, SUM(fields.v) AS v, System.Timestamp() AS t INTO o FROM devices TIMESTAMP BY time GROUP BY tags.host, TumblingWindow(day, 1)\nformat: influx\nprecision: s\n"
		lorawan  = "query: SELECT v, System.Timestamp() AS t INTO o FROM devices TIMESTAMP BY t\nformat: bytes\ndecoder: codec.js\nexpect: [{v: 255, t: 2024-03-04T10:00:00Z}]\n"
	)
	for keys, want := range map[string]string{
		protobuf + "inputs: in.bin\nexpect: [{v: 7}]":                                "passed",
		protobuf + "inputs: [!hex 0801, !hex 0d]\nrefused: 1\nexpect: [{v: 1}]":      "passed",
		protobuf + "message: Other\ninputs: in.bin\nexpect: []":                      "set message to one of Reading",
		avro + "schema: v.avsc\ninputs: [!hex 0e]":                                   "passed",
		registry + "schemas: {5: v.avsc}":                                            "passed",
		registry:                                                                     "add schemas: {5: FILE}",
		avro + "inputs: in.avro":                                                     "passed",
		"query: SELECT v INTO o FROM orders\ninputs: in.avro\nexpect: [{v: 7}]":      "passed",
		influx + "inputs: in.lp\nexpect: [{host: a, v: 3, t: 2024-03-05T00:00:00Z}]": "passed",
		lorawan + "properties: {fPort: 2}\ninputs: [!hex ff]":                        "passed",
		lorawan + "inputs: [!message {payload: !hex ff, properties: {fPort: 2}}]":    "passed",
		lorawan + "inputs: [!hex ff]":                                                "unknown FPort (the message has no property fPort)",
	} {
		if files["case.yaml"] = keys; strings.Contains(keys, "FROM devices") {
			files["case.yaml"] += "\ndevice: d1"
		}
		got := cmp.Or(runFile(t, filepath.Join(put(t, files), "case.yaml"), Options{})[0], "passed")
		if !strings.Contains(got, want) || (want == "passed") != strings.HasPrefix(got, "passed") {
			t.Errorf("%s:\n%s\nwant %s", keys, got, want)
		}
	}
}
