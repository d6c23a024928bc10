package payload

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func recordOf(fieldType string) string {
	return `{"type":"record","name":"R","namespace":"test","fields":[{"name":"v","type":` + fieldType + `}]}`
}

func avroFormat(schema string) pipeline.Payload {
	return pipeline.Payload{Format: pipeline.Avro, Schema: pipeline.Source(schema)}
}

func longs(numbers ...int64) (b []byte) {
	for _, n := range numbers {
		b = binary.AppendVarint(b, n)
	}
	return b
}

func sized(b ...byte) []byte { return append(longs(int64(len(b))), b...) }

func logical(base, name string) string {
	return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, base, name)
}

func TestAvroValuesBecomePlainValues(t *testing.T) {
	const decimal = `{"type":"bytes","logicalType":"decimal","precision":38,"scale":2}`
	for _, c := range []struct {
		fieldType string
		value     []byte
		want      string
	}{
		{`["null","long"]`, longs(0), `null`},
		{`["null","long"]`, longs(1, math.MinInt64), `-9223372036854775808`},
		{`"float"`, binary.LittleEndian.AppendUint32(nil, math.Float32bits(21.3)), `21.3`},
		{`"double"`, binary.LittleEndian.AppendUint64(nil, math.Float64bits(5)), `5.0`},
		{`"double"`, binary.LittleEndian.AppendUint64(nil, math.Float64bits(math.NaN())), `null`},
		{`"double"`, binary.LittleEndian.AppendUint64(nil, math.Float64bits(math.Copysign(0, -1))), `-0.0`},
		{`"string"`, sized('"', 0xc3, 0xa9), `"\"é"`},
		{`"boolean"`, []byte{1}, `true`},
		{`"bytes"`, sized(1, 2, 3), `"AQID"`},
		{`{"type":"enum","name":"E","symbols":["OFF","ON"]}`, longs(1), `"ON"`},
		{`{"type":"array","items":"int"}`, longs(-2, 2, 1, 2, 1, 3, 0), `[1,2,3]`},
		{`["null","R"]`, longs(1, 1, 0), `{"v":{"v":null}}`},
		{decimal, sized(0xfb, 0x2e), `-12.34`},
		{decimal, sized(0x03, 0xe8), `10.0`},
		{`{"type":"fixed","name":"F","size":16,"logicalType":"decimal","precision":38,"scale":9}`, append(bytes.Repeat([]byte{0xff}, 15), 0xfe), `-2e-09`},
		{logical("bytes", "big-decimal"), sized(append(sized(0x7b), longs(-1)...)...), `1230.0`},
		{`{"type":"record","name":"io.debezium.data.VariableScaleDecimal","fields":[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]}`, append(longs(1), sized(0x7b)...), `12.3`},
		{logical("int", "date"), longs(-1), `"1969-12-31T00:00:00.0000000Z"`},
		{logical("long", "timestamp-millis"), longs(-1), `"1969-12-31T23:59:59.9990000Z"`},
		{logical("long", "timestamp-micros"), longs(1709546400123456), `"2024-03-04T10:00:00.1234560Z"`},
		{logical("long", "local-timestamp-nanos"), longs(1709546400123456789), `"2024-03-04T10:00:00.1234567Z"`},
		{`{"type":"long","connect.name":"io.debezium.time.MicroTimestamp"}`, longs(1e6), `"1970-01-01T00:00:01.0000000Z"`},
		{logical("long", "timestamp-micros"), longs(math.MaxInt64), `null`},
		// The library takes exponential time to check some defaults, so it must not see any.
		{`["null","int"],"default":"invalid","aliases":[1]`, longs(1, 5), `5`},
		{logical("int", "time-millis"), longs(3_723_500), `"01:02:03.5"`},
		{logical("string", "timestamp-millis"), sized('x'), `"x"`},
		{`{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}`, fromHex(t, "00112233445566778899aabbccddeeff"), `"00112233-4455-6677-8899-aabbccddeeff"`},
		{`{"type":"fixed","name":"F","size":12,"logicalType":"duration"}`, fromHex(t, "010000000200000003000000"), `{"months":1,"days":2,"milliseconds":3}`},
		// The first bytes are those of gzip.
		{`{"type":"fixed","name":"F","size":3}`, []byte{0x1f, 0x8b, 8}, `"H4sI"`},
	} {
		if got := decoded(new(Decoder), avroFormat(recordOf(c.fieldType)), c.value); got != `{"v":`+c.want+`}` {
			t.Errorf("%s: got %s, want %s", c.fieldType, got, c.want)
		}
		f := NewFormat(avroFormat(recordOf(c.fieldType)))
		if applied := checkProjection(t, &f, c.value, "SELECT v INTO o FROM s"); applied == strings.ContainsAny(c.want[:1], "{[") {
			t.Errorf("%s: the projection has applied: %t", c.fieldType, applied)
		}
	}
}

func TestBadAvroIsOneError(t *testing.T) {
	for _, c := range []struct {
		fieldType string
		value     []byte
		want      string
	}{
		{`{"type":"array","items":"null"}`, longs(1 << 60), "too many values"},
		{`{"type":"array","items":"null"}`, longs(math.MinInt64, 0), "too many values"},
		{`{"type":"array","items":"long"}`, longs(1<<60, 1), "no complete number"},
		{`["null","R"]`, bytes.Repeat(longs(1), 1000), "nested more than 64 levels"},
		{`"string"`, longs(1 << 40), `claims 1099511627776 bytes, but 0 remain, in the field "v"`},
		{`"string"`, longs(-1), "claims -1 bytes"},
		{`"string"`, sized(0xff), "not valid UTF-8"},
		{`["null","int"]`, longs(2), "names the alternative 2"},
		{`"int"`, longs(1 << 31), "too large for an int"},
		{`"boolean"`, []byte{2}, "not a Boolean"},
		{`"int"`, longs(1, 1), "1 bytes remain"},
		{`"int"`, []byte(`{"v":1}`), "the payload is JSON"},
		{`"int"`, framed(1, longs(1)), "set registry instead of schema"},
		{`{"type":"fixed","size":1,"name":"F","namespace":"` + strings.Repeat("a", 256) + `"}`, longs(1), "more than 255 bytes"},
		{`{"type":"bytes","logicalType":"decimal","precision":4}`, sized(make([]byte, 500)...), "more than 1,000 digits"},
		{`"nothing"`, longs(1), "the Avro schema is invalid"},
	} {
		if got := decoded(new(Decoder), avroFormat(recordOf(c.fieldType)), c.value); !strings.HasPrefix(got, "!!") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %.200s, want %s", c.fieldType, got, c.want)
		}
		f := NewFormat(avroFormat(recordOf(c.fieldType)))
		checkProjection(t, &f, c.value, "SELECT v INTO o FROM s")
		checkProjection(t, &f, c.value, "SELECT other INTO o FROM s")
	}
}

func TestOnlyDecimalsThatLoseDigitsAreCounted(t *testing.T) {
	f := NewFormat(avroFormat(recordOf(`{"type":"bytes","logicalType":"decimal","precision":38,"scale":2}`)))
	for digits, loses := range map[string]bool{
		"999999999999999": false, "1500000000000000000000000": false, "1234567890123456": false,
		"123456789012345678": true, "900719925474099301": true, "900719925474099300": false,
	} {
		n, _ := new(big.Int).SetString(digits, 10)
		batch, err := checkConverted(t, new(Decoder), &f, sized(append([]byte{0}, n.Bytes()...)...))
		var got struct{ V float64 }
		want, _ := new(big.Rat).SetFrac(n, big.NewInt(100)).Float64()
		if err != nil || json.Unmarshal(batch.Events[0].JSON, &got) != nil || got.V != want || (len(batch.Remarks) > 0) != loses {
			t.Errorf("%s: got %v with the remark %v (%v), want %v", digits, got.V, batch.Remarks, err, want)
		}
	}
}

func TestTheShortcutsForTimesAndFloatsChangeNoText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		tick := windows.MinTick + windows.Tick(random.Int64N(int64(windows.MaxTick-windows.MinTick)))
		if got := string(appendTick(nil, tick)); got != `"`+tick.String()+`"` {
			t.Fatalf("%s is written as %s", tick, got)
		}
		f := float64(random.Int64N(1<<random.IntN(52))-3) / math.Pow10(random.IntN(6))
		want := strconv.FormatFloat(f, 'g', -1, 64)
		if got := string(appendFloatText(nil, f, 64)); got != want && (got != want+".0" || strings.ContainsAny(want, ".e")) {
			t.Fatalf("%s is written as %s", want, got)
		}
	}
}

const treeSchema = `{"type":"record","name":"Tree","fields":[{"name":"s","type":"string"},{"name":"n","type":["null","long","double","boolean"]},
	{"name":"tags","type":{"type":"map","values":{"type":"enum","name":"a.E","symbols":["A","B"]}}},{"name":"e","type":"a.E"},
	{"name":"children","type":{"type":"array","items":"Tree"}}]}`

func randomTree(random *rand.Rand, depth int) map[string]any {
	tree := map[string]any{
		"s": strings.Repeat("é\"\n", random.IntN(3)), "n": []any{nil, random.Int64N(1 << 50), random.NormFloat64(), true}[random.IntN(4)],
		"tags": map[string]any{}, "e": "B",
	}
	children := []any{}
	for i := range random.IntN(depth + 1) {
		tree["tags"].(map[string]any)[fmt.Sprint(i)], children = "A", append(children, randomTree(random, depth-1))
	}
	tree["children"] = children
	return tree
}

func containerOf(t testing.TB, codec ocf.Codec, values ...any) []byte {
	var file bytes.Buffer
	options := []ocf.WriterOpt{ocf.WithBlockCount(7)}
	if codec != nil {
		options = append(options, ocf.WithCodec(codec))
	}
	w, err := ocf.NewWriter(&file, avro.MustParse(treeSchema), options...)
	for i := 0; err == nil && i < len(values); i++ {
		err = w.Encode(values[i])
	}
	if err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func codecs() []ocf.Codec {
	return []ocf.Codec{nil, ocf.DeflateCodec(6), ocf.SnappyCodec(), ocf.MustZstdCodec(nil, nil)}
}

func TestContainerFilesOfTheLibraryAreReadWholeAndSplit(t *testing.T) {
	random, f := rand.New(rand.NewPCG(3, 4)), NewFormat(pipeline.Payload{Format: pipeline.Avro})
	var trees []any
	for range 50 {
		trees = append(trees, randomTree(random, 3))
	}
	var want any
	if text, err := json.Marshal(trees); err != nil || json.Unmarshal(text, &want) != nil {
		t.Fatal(err)
	}
	var d Decoder
	for i, codec := range codecs() {
		file := containerOf(t, codec, trees...)
		whole := decoded(&d, pipeline.Payload{Format: pipeline.Avro}, file)
		var got any
		if err := json.Unmarshal([]byte("["+strings.ReplaceAll(whole, "\n", ",")+"]"), &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("codec %d: got %.300s (%v)", i, whole, err)
		}
		messages, _ := f.Split(file)
		var parts []string
		for _, m := range messages {
			parts = append(parts, decoded(&d, pipeline.Payload{Format: pipeline.Avro}, m.Value))
		}
		if strings.Join(parts, "\n") != whole {
			t.Errorf("codec %d: the messages have %.300q", i, parts)
		}
		if _, err := checkConverted(t, &d, &f, file[:len(file)-1]); err == nil {
			t.Errorf("codec %d: a truncated file was read", i)
		}
	}
	for i, codec := range codecs()[1:] {
		bomb := containerOf(t, codec, map[string]any{"s": strings.Repeat("x", 2*MaxDecompressed), "tags": map[string]any{}, "e": "A", "children": []any{}})
		if _, err := checkConverted(t, &d, &f, bomb); err == nil || !err.TooLarge {
			t.Errorf("codec %d: a block beyond the limit gives %v", i+1, err)
		}
	}
}

func framed(id uint32, parts ...[]byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, id), slices.Concat(parts...)...)
}

const orderProto = `syntax = "proto3"; import "item.proto"; import "confluent/type/decimal.proto"; import "google/type/date.proto";
	message Order { map<string, int32> counts = 1; Item item = 2; message Line { confluent.type.Decimal price = 1; google.type.Date due = 2; } }
	message Refund { int32 id = 1; }`

func testSchemas(t testing.TB) Schemas {
	item := []Reference{{Name: "item.proto", Text: `syntax = "proto3"; message Item { string name = 1; }`}}
	file, _, err := protoschema.CompileRegistered(orderProto, map[string]string{item[0].Name: item[0].Text})
	if err != nil {
		t.Fatal(err)
	}
	descriptor, _ := proto.Marshal(protodesc.ToFileDescriptorProto(file))
	all := map[uint32]*Schema{}
	for id, text := range map[uint32]SchemaText{
		1: {Text: treeSchema},
		2: {Text: `["null","shop.Item"]`, References: []Reference{
			{Text: `{"type":"enum","name":"shop.Color","symbols":["RED"]}`},
			{Text: `{"type":"record","name":"Item","namespace":"shop","fields":[{"name":"a","type":"Color"},{"name":"b","type":"Color"}]}`},
		}},
		3:  {Type: "PROTOBUF", Text: orderProto, References: item},
		4:  {Type: "PROTOBUF", Text: base64.StdEncoding.EncodeToString(descriptor), References: item},
		5:  {Type: "JSON"},
		10: {Type: "PROTOBUF", Text: `syntax = "proto3"; message O { map<string, int32> m = 1; message A { int32 a = 1; } message B { int32 b = 1; } }`},
		11: {Type: "PROTOBUF", Text: `syntax = "proto3"; message O { repeated .O.MEntry m = 1;
			message MEntry { option map_entry = true; string key = 1; int32 value = 2; } message A { int32 a = 1; } message B { int32 b = 1; } }`},
		12: {Type: "PROTOBUF", Text: `syntax = "proto3"; message O { repeated MEntry m = 1; message MEntry { option map_entry = true; } }`},
		6:  {Text: `"string"`},
		7: {Text: `{"type":"record","name":"L","fields":[{"name":"d","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
			{"name":"b","type":{"type":"bytes","logicalType":"big-decimal"}},{"name":"t","type":{"type":"long","logicalType":"timestamp-nanos"}},
			{"name":"c","type":{"type":"int","logicalType":"time-millis"}},{"name":"n","type":{"type":"array","items":["null","float","L"]}}]}`},
	} {
		all[id] = NewSchema(text)
	}
	return func(id uint32) (*Schema, error) {
		if id == 99 {
			return nil, errors.New("down")
		}
		return all[id], nil
	}
}

var framedSamples = []struct {
	format pipeline.Format
	value  []byte
	want   string
}{
	{pipeline.Avro, framed(1, longs(0, 0, 0, 0, 0)), `{"s":"","n":null,"tags":{},"e":"A","children":[]}`},
	{pipeline.Avro, framed(2, longs(1, 0, 0)), `{"a":"RED","b":"RED"}`},
	{pipeline.Avro, framed(7, sized(1), sized(2, 1, 0), longs(0, 0, 0)), `{"d":0.01,"b":1.0,"t":"1970-01-01T00:00:00.0000000Z","c":"00:00:00","n":[]}`},
	{pipeline.Protobuf, framed(3, longs(0), []byte{0x12, 3, 0x0a, 1, 'x'}), `{"counts":{},"item":{"name":"x"}}`},
	{pipeline.Protobuf, framed(3, longs(1, 1), []byte{8, 7}), `{"id":7}`},
	{pipeline.Protobuf, framed(4, longs(1, 1)), `{"id":0}`},
	{
		pipeline.Protobuf, framed(4, longs(2, 0, 1), []byte{0x0a, 5, 0x0a, 1, 0x7b, 0x18, 1, 0x12, 7, 8, 0xe8, 0x0f, 0x10, 3, 0x18, 4}),
		`{"price":12.3,"due":"2024-03-04T00:00:00.0000000Z"}`,
	},
	{pipeline.Protobuf, framed(10, longs(2, 0, 0)), `{"a":0}`},
	{pipeline.Protobuf, framed(10, longs(2, 0, 1)), "message type is A or B"},
	{pipeline.Protobuf, framed(10, longs(2, 0, 2)), `{"b":0}`},
	{pipeline.Protobuf, framed(11, longs(2, 0, 1)), `{"a":0}`},
	{pipeline.Protobuf, framed(11, longs(0), []byte{0x0a, 5, 0x0a, 1, 'k', 0x10, 7}), `{"m":{"k":7}}`},
	{pipeline.Protobuf, framed(12, longs(0), []byte{0x0a, 0}), "cannot use the schema 12"},
	{pipeline.Protobuf, framed(3, longs(1, 2)), "a message type that its Protobuf schema does not define"},
	{pipeline.Protobuf, framed(3, longs(1<<40, 0)), "a message type that its Protobuf schema does not define"},
	{pipeline.Protobuf, []byte{8, 7}, "does not begin with a zero byte"},
	{pipeline.JSON, framed(5, []byte(`{"v":1}`)), `{"v":1}`},
	{pipeline.JSON, []byte(`{"v":1}`), `{"v":1}`},
	{pipeline.JSON, framed(1), "the schema 1 is for the format avro"},
	{pipeline.Avro, framed(6, sized('x')), "a pipeline needs a record"},
	{pipeline.Avro, framed(8), "which the schema registry does not have"},
	{pipeline.Avro, framed(99), "down"},
	{pipeline.Avro, []byte(`{"v":1}`), "plain JSON"},
}

func TestFramedPayloadsAreReadWithTheSchemasThatTheyName(t *testing.T) {
	schemas := testSchemas(t)
	for _, c := range framedSamples {
		f := NewFormat(pipeline.Payload{Format: c.format, Registry: "https://registry.example.com"}).WithSchemas(schemas)
		switch batch, err := checkConverted(t, new(Decoder), &f, c.value); {
		case err == nil && string(batch.Events[0].JSON) != c.want:
			t.Errorf("%x: got %s, want %s", c.value, batch.Events[0].JSON, c.want)
		case err != nil && (!strings.Contains(err.Detail, c.want) || err.Unavailable != (c.want == "down")):
			t.Errorf("%x: got %+v, want %s", c.value, *err, c.want)
		}
	}
}

// FuzzAvro covers the framing with both binary formats, and container files, whose schemas the input chooses.
func FuzzAvro(f *testing.F) {
	for _, c := range framedSamples {
		f.Add(c.value)
	}
	for _, codec := range codecs() {
		f.Add(containerOf(f, codec, randomTree(rand.New(rand.NewPCG(1, 1)), 2)))
	}
	registered, containers := AnyRegistered(testSchemas(f)), NewFormat(pipeline.Payload{Format: pipeline.Avro})
	f.Fuzz(func(t *testing.T, value []byte) {
		var d Decoder
		d.Reset(value)
		id, isFramed := SchemaID(value)
		format := &containers
		if isFramed {
			format = &registered
		}
		batch, _ := d.Decode(format)
		checkProjection(t, format, value, "SELECT s, e, b, d, t, c INTO o FROM s")
		for _, e := range batch.Events {
			if id != 5 && !json.Valid(e.JSON) {
				t.Fatalf("the event is no JSON: %q", e.JSON)
			}
		}
	})
}

// checkProjection checks that a query gets the same values or the same error with a projection as without, and
// reports whether the projection has applied.
func checkProjection(t *testing.T, f *Format, value []byte, query string) (applied bool) {
	t.Helper()
	queries, err := sql.Compile(query, sql.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var results [2]string
	for i := range results {
		var d Decoder
		s := sql.NewScanner(queries...)
		if d.Reset(value); i == 1 {
			d.Project(s.Paths())
		}
		batch, fault := d.Decode(f)
		if applied = batch.Members != nil; applied {
			s.Show(batch.Members, &sql.Envelope{})
		} else if len(batch.Events) != 1 || s.Scan(batch.Events[0].JSON, &sql.Envelope{}) != nil {
			results[i] = fmt.Sprint(fault, len(batch.Events))
			continue
		}
		for _, v := range queries[0].AppendValues(nil, s.Env(0)) {
			results[i] += fmt.Sprintf("%s %s\n", v.Kind(), jsontext.AppendValue(nil, &v))
		}
		results[i] += fmt.Sprint(batch.Remarks)
	}
	if results[0] != results[1] {
		t.Fatalf("%s over %x: the projection gives %s, and the JSON %s", query, value, results[1], results[0])
	}
	return applied
}

func TestAProjectionAppliesOnlyToPlainTopLevelFields(t *testing.T) {
	tree, twoCases := NewFormat(avroFormat(treeSchema)), NewFormat(avroFormat(`{"type":"record","name":"R","fields":[{"name":"v","type":"int"},{"name":"V","type":"int"}]}`))
	for columns, applies := range map[string]bool{"S, e, n, missing": true, "1 AS one": true, "tags": false, "tags.a": false, "s AS a, S AS b": false} {
		if checkProjection(t, &tree, longs(0, 1, 7, 0, 1, 0), "SELECT "+columns+" INTO o FROM s") != applies {
			t.Errorf("%s: want %t", columns, applies)
		}
	}
	if checkProjection(t, &twoCases, longs(1, 2), "SELECT V INTO o FROM s") {
		t.Error("the projection has chosen among names that differ only in case")
	}
}
