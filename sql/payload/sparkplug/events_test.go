package sparkplug

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	sp "github.com/gemello/gemello/sql/payload/sparkplug/sparkplugtest"
)

const testLimit = 1 << 16

// samples returns the payloads that real libraries have encoded, by name.
func samples(t testing.TB) map[string][]byte {
	text, err := os.ReadFile("testdata/payloads.txt")
	if err != nil {
		t.Fatal(err)
	}
	payloads := map[string][]byte{}
	for line := range strings.Lines(string(text)) {
		if name, digits, _ := strings.Cut(strings.TrimSpace(line), " "); name != "#" {
			if payloads[name], err = hex.DecodeString(digits); err != nil {
				t.Fatal(err)
			}
		}
	}
	return payloads
}

func convert(topic string, payload []byte, birth *Birth) (events []string, err error) {
	t, err := ParseTopic(topic)
	if err != nil {
		return nil, err
	}
	from := 0
	err = new(Events).Convert(nil, testLimit, &t, payload, birth, func(text, _ []byte) bool {
		events, from = append(events, string(text[from:])), len(text)
		return true
	})
	return events, err
}

// values returns the name, data type and value of each metric of a data message.
func values(t *testing.T, payload []byte, birth *Birth) (list []string) {
	t.Helper()
	events, err := convert("spBv1.0/g/NDATA/n", payload, birth)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range events {
		var e struct {
			Name, DataType string
			Value          json.RawMessage
		}
		if err := json.Unmarshal([]byte(text), &e); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		list = append(list, fmt.Sprintf("%s %s %s", e.Name, e.DataType, e.Value))
	}
	return list
}

func expect(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestScalarsOfTheJavaScriptLibrary(t *testing.T) {
	expect(t, values(t, samples(t)["js-scalars"], nil),
		"Int8 Int8 -5", "Int16 Int16 -300", "Int32 Int32 -70000", "Int64 Int64 -5000000000", "UInt8 UInt8 200", "UInt16 UInt16 60000",
		"UInt32 UInt32 4000000000", "UInt64 UInt64 9007199254740991", "Float Float 0.1", "Double Double 2.0", "Boolean Boolean true",
		`String String "grüß \"x\""`, `DateTime DateTime "2023-11-14T22:13:20.1230000Z"`, `Text Text "t"`, `UUID UUID "u-1"`,
		`Bytes Bytes "AQL/"`, "nothing Int32 null")
}

func TestBirthGivesNamesAndTypesToTheDataOfThePythonLibrary(t *testing.T) {
	s := samples(t)
	want := []string{
		"int8 Int8 -5", "int16 Int16 -300", "int32 Int32 -70000", "int64 Int64 -5000000000", "uint32 UInt32 4000000000",
		"int8_array Int8Array [-23,123]", "int16_array Int16Array [-30000,30000]", "int32_array Int32Array [-1,315338746]",
		"int64_array Int64Array [-4270929666821191986,1]", "uint8_array UInt8Array [23,250]", "uint16_array UInt16Array [30,52360]",
		"uint32_array UInt32Array [52,3293969225]", "uint64_array UInt64Array [52,16444743074749521625]",
		"float_array FloatArray [1.23,89.341]", "double_array DoubleArray [12.354213,1022.0]",
		"boolean_array BooleanArray [false,false,true,true,false,true,false,false,true]", `string_array StringArray ["ABC","","hello"]`,
		`datetime_array DateTimeArray ["2023-11-14T22:13:20.0000000Z"]`,
	}
	expect(t, values(t, s["py-birth"], nil), want...)
	expect(t, values(t, s["py-data"], ReadBirth(s["py-birth"])), want...)
	expect(t, values(t, s["py-data"], nil)[:2], "1  251", "2  65236")
}

func TestWholeEvents(t *testing.T) {
	const (
		device = `{"messageType":"DDATA","groupId":"g","edgeNodeId":"n","edgeDeviceId":"d","seq":1,`
		usual  = `"timestamp":"2023-11-14T22:13:20.0000000Z","isHistorical":false,"isTransient":false`
		host   = `{"messageType":"STATE","hostId":"scada","name":"online","alias":null,"dataType":"Boolean",`
	)
	s := samples(t)
	for _, c := range []struct {
		topic   string
		payload []byte
		want    []string
	}{
		{"spBv1.0/g/DDATA/n/d", s["js-complex"], []string{
			device + `"name":"table","alias":null,"dataType":"DataSet","value":[{"id":"a","level":-1},{"id":"b","level":2}],` + usual + "}",
			device + `"name":"motor","alias":null,"dataType":"Template","value":{"rpm":-1450,"on":true},` + usual +
				`,"template":{"parameters":{"poles":4},"templateRef":"Motor","version":"1.0","isDefinition":false}}`,
			device + `"name":"temp","alias":null,"dataType":"Float","value":21.5,"timestamp":"2023-11-14T22:13:19.0000000Z",` +
				`"isHistorical":true,"isTransient":true,"properties":{"engUnit":"C","low":-40,"more":{"a":true}}}`,
			device + `"name":"file","alias":null,"dataType":"File","value":"aGk=",` + usual + `,"metadata":{"isMultiPart":false,"size":2,"fileName":"a.txt"}}`,
		}},
		{"spBv1.0/g/NDEATH/n", s["js-death"], []string{
			`{"messageType":"NDEATH","groupId":"g","edgeNodeId":"n","edgeDeviceId":null,"seq":9,"name":null,"alias":null,"dataType":null,"value":null,` + usual + "}",
		}},
		{"spBv1.0/STATE/scada", s["py-state"], []string{host + `"value":true,` + usual + "}"}},
		{"STATE/scada", []byte("OFFLINE"), []string{host + `"value":false,"timestamp":null,"isHistorical":false,"isTransient":false}`}},
	} {
		got, err := convert(c.topic, c.payload, nil)
		if err != nil {
			t.Errorf("%s: %v", c.topic, err)
		}
		expect(t, got, c.want...)
	}
}

func name(s string) []byte { return sp.Message(1, []byte(s)) }

func TestBirthCompletesOnlyWhatIsUnambiguous(t *testing.T) {
	birth := ReadBirth(slices.Concat(samples(t)["js-complex"], sp.Birth("a", "b"), sp.Message(2, name("c"), sp.Number(2, 2))))
	data := slices.Concat(sp.Data(1, -1), sp.Data(2, 5), sp.Data(3, 6),
		sp.Message(2, name("b"), sp.Number(2, 1), sp.Number(10, 1<<32-2)),
		sp.Message(2, name("rpm"), sp.Number(10, 65535)),
		sp.Message(2, name("motor"), sp.Message(18, sp.Message(2, name("rpm"), sp.Number(10, 65535)))))
	expect(t, values(t, data, birth), "a Int32 -1", "2  5", "3  6", "b Int32 -2", "rpm  65535", `motor Template {"rpm":-1}`)
}

func TestBadMessagesSayWhy(t *testing.T) {
	deep := name("x")
	for range maxDepth + 1 {
		deep = slices.Concat(name("x"), sp.Message(18, sp.Message(2, deep)))
	}
	array := func(t dataType, b ...byte) []byte { return sp.Message(2, sp.Number(4, uint64(t)), sp.Message(16, b)) }
	row := sp.Message(4, sp.Message(1))
	const data = "spBv1.0/g/NDATA/n"
	for _, c := range []struct {
		topic   string
		payload []byte
		want    string
	}{
		{"tele/plug/STATE", nil, "does not belong"},
		{"spBv1.0/g/NDATA/n/d", nil, "is not valid in Sparkplug B"},
		{"spBv1.0/g/DDATA/n", nil, "is not valid in Sparkplug B"},
		{"spBv1.0/g/DATA/n", nil, "is not valid in Sparkplug B"},
		{data + strings.Repeat("n", maxTopic), nil, "the limit is 1024"},
		{"spBv1.0/STATE/h", []byte("{}"), "STATE message must be like"},
		{data, []byte(`{"temperature":21}`), "wire type 3"},
		{data, sp.Number(9, 1), "none of the fields"},
		{data, sp.Birth("a")[:5], "field 2 of the payload is cut off"},
		{data, append(sp.Data(1, 1), sp.Message(2, sp.Number(1, 1))...), "(after 1 valid metrics): field 1 of a metric has the wrong wire type"},
		{data, sp.Message(2, deep), "nested more than 16"},
		{data, array(typeInt8Array+1, 1, 2, 3), "Int16Array has 3 bytes"},
		{data, array(typeBooleanArray, 255, 255, 255, 255, 1), "fewer values than its count"},
		{data, sp.Message(2, sp.Message(17, row)), "more than its 0 columns"},
		{data, sp.Message(2, sp.Message(9, sp.Message(2))), "more values than keys"},
		// Each row repeats the name of the column, which would make a gigabyte.
		{data, sp.Message(2, sp.Message(17, sp.Message(2, make([]byte, 10_000)), bytes.Repeat(row, 20_000))), "too large"},
	} {
		if _, err := convert(c.topic, c.payload, nil); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40s, %.20x: %v, want %q", c.topic, c.payload, err, c.want)
		}
	}
	if ReadBirth(sp.Message(2, deep)) != nil || ReadBirth(sp.Birth(strings.Repeat("n", MaxBirth))) != nil {
		t.Error("a birth beyond a limit was accepted")
	}
}

func FuzzEvents(f *testing.F) {
	s := samples(f)
	for _, payload := range s {
		f.Add("spBv1.0/g/DDATA/n/d", payload, s["js-complex"])
	}
	f.Add("spBv1.0/g/NDATA/n", s["py-data"], s["py-birth"])
	f.Add("spBv1.0/STATE/h", s["py-state"], ReadBirth(s["js-complex"]).Encoded())
	f.Fuzz(func(t *testing.T, topic string, payload, birthPayload []byte) {
		birth := ReadBirth(birthPayload)
		if birth == nil {
			birth, _ = DecodeBirth(birthPayload) // a stored birth must be as harmless
		} else if again, err := DecodeBirth(birth.Encoded()); err != nil || !slices.Equal(again.entries, birth.entries) {
			t.Fatalf("the birth does not survive its encoding: %v", err)
		}
		events, err := convert(topic, payload, birth)
		if err == nil && len(events) == 0 || errors.Is(err, ErrOtherTopic) && strings.HasPrefix(topic, namespace) {
			t.Fatalf("the message has no events: %v", err)
		}
		size := 0
		for _, e := range events {
			if size += len(e); !json.Valid([]byte(e)) || size > testLimit {
				t.Fatalf("after %d bytes, the event is %s", size, e)
			}
		}
	})
}
