package payload

import (
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
)

func decimalOf(attributes string) string {
	return `{"type":"bytes","logicalType":"decimal",` + attributes + `}`
}

func digitsOf(text string) []byte {
	n, _ := new(big.Int).SetString(text, 10)
	return sized(append([]byte{0}, n.Bytes()...)...)
}

var oddSamples = []struct {
	fieldType string
	value     []byte
	want      string
}{
	{decimalOf(`"precision":64,"scale":127`), digitsOf("215" + strings.Repeat("0", 126)), `21.5`},
	{decimalOf(`"precision":64,"scale":127`), digitsOf("2" + strings.Repeat("0", 127)), `2.0`},
	{decimalOf(`"precision":64,"scale":127`), digitsOf("8949000000000000001" + strings.Repeat("0", 127)), `8949000000000000001`},
	{decimalOf(`"scale":1`), sized(15), `1.5`},
	{decimalOf(`"precision":"4","scale":"1"`), sized(15), `1.5`},
	{decimalOf(`"precision":4,"scale":-2`), sized(0xff), `-100`},
	{decimalOf(`"precision":4,"scale":[1]`), sized(1, 2, 3), `"AQID"`},
	{decimalOf(`"precision":4,"scale":1.5`), sized(1, 2, 3), `"AQID"`},
	{`{"type":"fixed","name":"F","size":1,"logicalType":"decimal","precision":9,"scale":1}`, []byte{15}, `1.5`},
	{`[{"type":"enum","name":"E","namespace":null,"symbols":["A"]},{"type":"map","values":"test.E"}]`, slices.Concat(longs(1, 1), sized('k'), longs(0, 0)), `{"k":"A"}`},
	{`{"type":"array","items":"int","size":4,"symbols":["A"]}`, longs(1, 7, 0), `[7]`},
	{decimalOf(`"precision":19`), sized(0xfb), `-5`},
	{decimalOf(`"precision":19`), sized(make([]byte, 16)...), `0`},
	{decimalOf(`"precision":19,"scale":0`), digitsOf("8949000000000000001"), `8949000000000000001`},
	{decimalOf(`"precision":20,"scale":0`), digitsOf("89490000000000000001"), `8.949e+19`},
}

func TestOddSchemasAndWholeDecimalsAreRead(t *testing.T) {
	t.Parallel()
	var d Decoder
	for _, c := range oddSamples {
		schema, sync := recordOf(c.fieldType), make([]byte, syncBytes)
		registered := NewSchema(SchemaText{Text: `["test.R"]`, References: []Reference{{Text: schema}}})
		for settings, value := range map[pipeline.Payload][]byte{
			avroFormat(schema): c.value,
			{Format: pipeline.Avro, Registry: "https://registry.example.com"}: framed(1, longs(0), c.value),
			{Format: pipeline.Avro}: slices.Concat([]byte(containerMagic), longs(1), sized([]byte("avro.schema")...), sized([]byte(schema)...), longs(0), sync, longs(1), sized(c.value...), sync),
		} {
			f := NewFormat(settings).WithSchemas(func(uint32) (*Schema, error) { return registered, nil })
			switch batch, err := checkConverted(t, &d, &f, value); {
			case err != nil:
				t.Errorf("%s as %s: %v", c.fieldType, settings, err)
			case string(batch.Events[0].JSON) != `{"v":`+c.want+`}`:
				t.Errorf("%s as %s: got %s, want %s", c.fieldType, settings, batch.Events[0].JSON, c.want)
			case f.Expects(value) != (settings.Schema == ""):
				t.Errorf("%s: Expects gives %t", settings, f.Expects(value))
			}
			checkProjection(t, &f, value, "SELECT v INTO o FROM s")
		}
	}
}

func TestSchemasThatApachesPythonLibraryAcceptsAreAccepted(t *testing.T) {
	t.Parallel()
	for _, fieldType := range []string{
		`{"type":"fixed","name":"F","size":0}`,
		`[]`,
		`{"type":"enum","name":"E","symbols":[]}`,
		`{"type":"record","name":"int","fields":[]}`,
		`{"type":"record","name":"record","fields":[]}`,
		`{"type":"record","name":"S","namespace":"","fields":[]}`,
		`{"type":"array","name":"A","namespace":"n","items":"int"}`,
		`{"type":"string","name":"A","size":3}`,
		`{"type":"int","logicalType":5}`,
		`{"type":"string","logicalType":"decimal","precision":3}`,
		`"bytes","logicalType":"decimal","precision":1,"scale":4`,
		`{"type":"error","name":"X","fields":[]}`,
		`{"type":"long","precision":3,"scale":9}`,
		`{"type":"map","name":"M","values":"int"}`,
		`{"type":"fixed","name":"F","size":3,"logicalType":"duration"}`,
	} {
		if _, err := compileAvro(recordOf(fieldType)); err != nil {
			t.Errorf("%s: %v", fieldType, err)
		}
	}
}

func TestASchemaWithAnUnclearEncodingIsRefused(t *testing.T) {
	t.Parallel()
	for _, fieldType := range []string{
		`null`, `"array"`, `"record"`, `{"type":"map"}`, `{"type":"fixed","name":"F"}`, `{"type":"fixed","name":"F","size":-1}`,
		`{"type":"enum","name":"E"}`, `[["int"]]`, `[{"type":["int"]}]`, `{"type":"record","name":"S","fields":[{"type":"int"}]}`,
	} {
		if _, err := compileAvro(recordOf(fieldType)); err == nil {
			t.Errorf("%s was accepted", fieldType)
		}
	}
}

func TestAnOddFieldDoesNotChangeHowOtherFieldsAreRead(t *testing.T) {
	t.Parallel()
	for _, fieldType := range []string{
		logical("long", "timestamp-millis"), `"long","logicalType":"timestamp-millis"`, `["int","null"],"logicalType":"date"`,
		`{"type":"long","connect.name":"io.debezium.time.Timestamp"}`, `"bytes","logicalType":"decimal","precision":4,"scale":1`,
	} {
		schema, value := recordOf(fieldType), longs(0, 0)[:1+strings.Count(fieldType, "[")]
		odd := strings.Replace(schema, `"test"`, "null", 1)
		if got, want := decoded(new(Decoder), avroFormat(odd), value), decoded(new(Decoder), avroFormat(schema), value); got != want {
			t.Errorf("%s: got %s, want %s", fieldType, got, want)
		}
	}
}

func FuzzAvroSchema(f *testing.F) {
	for _, c := range oddSamples {
		f.Add(c.fieldType, c.value)
	}
	f.Fuzz(func(t *testing.T, fieldType string, value []byte) {
		format := NewFormat(avroFormat(recordOf(fieldType)))
		checkProjection(t, &format, value, "SELECT v INTO o FROM s")
	})
}
