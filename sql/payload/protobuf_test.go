package payload

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
)

// protoFormat returns the settings for a message M with these fields.
func protoFormat(syntax, fields string) pipeline.Payload {
	return pipeline.Payload{Format: pipeline.Protobuf, Message: "M", Proto: pipeline.Source(`syntax = "` + syntax + `"; package test.v1;
		import "google/protobuf/timestamp.proto"; import "google/protobuf/duration.proto";
		import "google/protobuf/wrappers.proto"; import "google/protobuf/struct.proto";
		enum State { OFF = 0; ON = 1; }
		message M {` + fields + `}`)}
}

func emptyMessage(t testing.TB, p pipeline.Payload) *dynamicpb.Message {
	d, err := protoschema.Compile(string(p.Proto), p.Message)
	if err != nil {
		t.Fatal(err)
	}
	return dynamicpb.NewMessage(d)
}

// encodeProto has the Protobuf library encode a message that is given in the library's JSON.
func encodeProto(t testing.TB, p pipeline.Payload, text string) []byte {
	m := emptyMessage(t, p)
	if err := protojson.Unmarshal([]byte(text), m); err != nil {
		t.Fatal(err)
	}
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestProtobufFieldsBecomeSQLValues(t *testing.T) {
	const same = ""
	for _, c := range []struct{ fields, sent, want string }{
		{"int32 a=1; float b=2; string c=3; bool d=4; State e=5; bytes f=6; repeated int32 g=7; map<string,M> h=8;", `{}`,
			`{"a":0,"b":0.0,"c":"","d":false,"e":"OFF","f":"","g":[],"h":{}}`},
		{"optional int32 a=1; optional int32 b=2; M c=3; oneof o { int32 d=4; string e=5; }", `{"b":0,"d":0}`, `{"a":null,"b":0,"c":null,"d":0,"e":null}`},
		{"int32 a=9; sint32 b=2; sfixed32 c=3; int64 d=4; sint64 e=5; sfixed64 f=6;", `{"a":-1,"b":-2,"c":-3,"d":-9223372036854775808,"e":-5,"f":-6}`, same},
		{"uint32 a=1; fixed32 b=2; uint64 c=3; fixed64 d=4;", `{"a":4294967295,"b":4294967295,"c":18446744073709551615,"d":9007199254740993}`, same},
		{"repeated float a=1; repeated double b=2;", `{"a":[21.3,2,"NaN"],"b":[1e300,"-Infinity"]}`, `{"a":[21.3,2.0,null],"b":[1e+300,null]}`},
		{"repeated State a=1; bytes b=2; repeated string snake_case=3;", `{"a":[1,7],"b":"/wA=","snakeCase":["","\"é"]}`, `{"a":["ON","7"],"b":"/wA=","snake_case":["","\"é"]}`},
		{"map<string,int32> a=1; map<sint32,M> b=2;", `{"a":{"z":1,"":0,"m":2},"b":{"-1":{}}}`, `{"a":{"":0,"m":2,"z":1},"b":{"-1":{"a":{},"b":{}}}}`},
		{"google.protobuf.Timestamp a=1; google.protobuf.Duration b=2;", `{"a":"2024-03-04T10:00:00.123456789Z","b":"-1.5s"}`, `{"a":"2024-03-04T10:00:00.1234567Z","b":-1.5}`},
		{"google.protobuf.Int64Value a=1; google.protobuf.StringValue b=2;", `{"a":0}`, `{"a":0,"b":null}`},
		{"google.protobuf.Struct a=1;", `{"a":{"l":[1.5,"x",null,true,[]],"o":{}}}`, same},
	} {
		p := protoFormat("proto3", c.fields)
		if c.want == same {
			c.want = c.sent
		}
		if got := decoded(new(Decoder), p, encodeProto(t, p, c.sent)); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.fields, got, c.want)
		}
	}
}

func TestProtobufFollowsTheRulesOfTheEncoding(t *testing.T) {
	const wrong = "!!the payload is not a Protobuf message of the type M: "
	for _, c := range []struct{ fields, hex, want string }{
		{"optional int32 a=1;", "0801 1005 0802", `{"a":2}`},
		{"optional int32 a=1; optional int32 b=2 [default=7]; optional State c=3 [default=ON];", "", `{"a":null,"b":7,"c":"ON"}`},
		{"repeated int32 a=1;", "0801 0a020203 0a00 0804", `{"a":[1,2,3,4]}`},
		{"optional M m=1; optional int32 a=2; optional int32 b=3;", "0a021001 0a021802", `{"m":{"m":null,"a":1,"b":2},"a":null,"b":null}`},
		{"oneof o { M m=1; int32 a=2; } optional int32 b=3;", "0a021801 1005 0a00", `{"m":{"m":null,"a":null,"b":null},"a":null,"b":null}`},
		{"map<int32,int32> a=1;", "0a0408011002 0a00 0a0410030801", `{"a":{"0":0,"1":3}}`},
		{"optional group G=1 { optional int32 a=2; }", "0b 1005 0c", `{"g":{"a":5}}`},
		{"optional int32 a=1;", "081d", `{"a":29}`}, // these two bytes are also a header of zlib
		{"required int32 a=1; optional int32 b=2;", "1001", wrong + "the required field M.a is missing"},
		{"optional int32 a=1;", "1001", wrong + "it has none of that type's fields"},
		{"optional float a=1;", "0801", wrong + "the field M.a at byte 0 is not encoded as float"},
		{"optional string a=1;", "0a05 61", wrong + "the field with the number 1 at byte 0 is truncated or corrupt"},
		{"optional string a=1;", "0a01 ff", wrong + "the field a is not valid UTF-8; declare it as bytes"},
		{"repeated float a=1;", "0a03 000000", wrong + "the field a ends in the middle of a number"},
		{"optional google.protobuf.Timestamp a=1;", "0a07 08ffffffffff7f", wrong + "a Timestamp of 4398046511103 seconds and 0 nanoseconds is not a time in the years 1 to 9999"},
		{"optional int32 a=1;", "7b2261223a317d", "!!the payload is JSON, but the pipeline's format is protobuf"},
	} {
		if got := decoded(new(Decoder), protoFormat("proto2", c.fields), fromHex(t, c.hex)); got != c.want {
			t.Errorf("%s %s\n got %s\nwant %s", c.fields, c.hex, got, c.want)
		}
	}
}

func TestProtobufThatExpandsIsOneError(t *testing.T) {
	long := strings.Repeat("n", 100)
	p := protoFormat("proto3", "repeated M a=1; repeated E b=2; int32 "+long+"=3; enum E { "+strings.ToUpper(long)+"=0; }")
	var deep []byte
	for range 100 {
		deep = protowire.AppendBytes([]byte{0x0a}, deep)
	}
	for _, c := range []struct {
		value []byte
		want  string
	}{
		{deep, "nested more than 64 levels"},
		{bytes.Repeat([]byte{0x0a, 0}, 50_000), "exceeds the limit of 1048576 bytes"},
		{protowire.AppendBytes([]byte{0x12}, make([]byte, 500_000)), "exceeds the limit of 1048576 bytes"},
		{bytes.Repeat([]byte{0x7b}, 100_000), "truncated or corrupt"}, // groups within groups
	} {
		var d Decoder
		if got := decoded(&d, p, c.value); !strings.HasPrefix(got, "!!") || !strings.Contains(got, c.want) || len(d.out.text) > 2<<20 {
			t.Errorf("%.200s after %d bytes of JSON, want %s", got, len(d.out.text), c.want)
		}
	}
}

func TestAProtoFileIsCompiledOrRefusedWithAReason(t *testing.T) {
	const nanopb = `syntax = "proto3"; import "nanopb.proto"; option (nanopb_fileopt).long_names = false;`
	for _, c := range []struct{ source, message, want string }{
		{nanopb + "message A { string s = 1 [(nanopb).max_size = 8, deprecated = true]; }", "", ""},
		{`edition = "2023"; package p; message A { message B { int32 i = 1; } }`, "A.B", ""},
		{"package p; message A {} message B {}", ".p.B", ""},
		{"message A {} message B {}", "", "several messages; set message to one of A, B"},
		{"message A {}", "a", `no message "a"; set message to one of A`},
		{"enum E { A = 0; }", "", "defines no message"},
		{"message A {\n optional int32 a = 1 }", "", "line 2, column 23: "},
		{`import "units.proto"; message A { optional Unit u = 1; }`, "", `copy the definitions that you need from "units.proto"`},
		{"message " + strings.Repeat("A", 200) + " {}", "", "more than 128 characters"},
		{strings.Repeat("message A {", 1000) + strings.Repeat("}", 1000), "", "nesting depth"},
	} {
		f := NewFormat(pipeline.Payload{Format: pipeline.Protobuf, Proto: pipeline.Source(c.source), Message: c.message})
		if err := f.Err(); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%.100s: %v, want %q", c.source, err, c.want)
		}
	}
}

// FuzzProtobuf checks that a payload and the library's canonical encoding of it give the same event.
func FuzzProtobuf(f *testing.F) {
	p := protoFormat("proto3", `int32 a=1; repeated sint64 b=2; M c=3; repeated M d=4; map<string,double> e=5; repeated State g=6;
		oneof o { string h=7; M i=8; bool j=9; } google.protobuf.Timestamp k=10; google.protobuf.Struct l=11; optional fixed32 m=12; bytes n=13;`)
	f.Add(encodeProto(f, p, `{"a":-1,"b":[1,-2],"c":{"h":"x"},"d":[{},{"j":true}],"e":{"x":1.5},"g":[1,9],"k":"2024-03-04T10:00:00Z","l":{"a":[1,null]},"m":0,"n":"AA=="}`))
	f.Add(fromHex(f, "42020801 4801 42021002 1a020801 1a021002"))
	var d Decoder
	format, empty := NewFormat(p), emptyMessage(f, p)
	f.Fuzz(func(t *testing.T, value []byte) {
		d.Reset(value)
		batch, fault := d.Decode(&format)
		if fault != nil {
			return
		}
		ours := string(batch.Events[0].JSON)
		if len(batch.Events) != 1 || !json.Valid([]byte(ours)) {
			t.Fatalf("%d events, the first of which is %s", len(batch.Events), ours)
		}
		m := empty.New().Interface()
		if (proto.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: math.MaxInt16}).Unmarshal(value, m) != nil {
			return // the library also checks values that later ones replace
		}
		canonical, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		d.Reset(canonical)
		if again, fault := d.Decode(&format); fault != nil || string(again.Events[0].JSON) != ours {
			t.Fatalf("%x gives %s, but %x gives %v, %v", value, ours, canonical, again.Events, fault)
		}
	})
}

func FuzzProtoFile(f *testing.F) {
	f.Add(string(protoFormat("proto2", "map<int32,M> a=1; optional State b=2 [default=ON]; repeated group G=3 {}").Proto), []byte{0x10, 1})
	f.Fuzz(func(t *testing.T, source string, value []byte) {
		format := NewFormat(pipeline.Payload{Format: pipeline.Protobuf, Proto: pipeline.Source(source)})
		var d Decoder
		d.Reset(value)
		if batch, fault := d.Decode(&format); fault == nil && !json.Valid(batch.Events[0].JSON) {
			t.Fatalf("the event %s is not JSON", batch.Events[0].JSON)
		}
	})
}
