package rows

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"
)

type header struct {
	Key   string
	Value []byte
}

func object(members []Member) string {
	var b []byte
	for i := range members {
		b = AppendMember(b, &members[i])
	}
	if b == nil {
		return "{}"
	}
	return string(b) + "}"
}

func TestValuesHaveTypesAndFitColumnsWithoutConversion(t *testing.T) {
	for _, c := range []struct {
		json string
		typ  Type
		fits string // besides jsonb
	}{
		{`20`, Double, "bigint double"},
		{`20.0`, Double, "bigint double"},
		{`-2e3`, Double, "bigint double"},
		{`20.5`, Double, "double"},
		{`9007199254740992`, Double, "bigint double"},
		{`9007199254740993`, Bigint, "bigint"},
		{`9007199254740993.0`, Double, "double"},
		{`123456789012345680000`, Double, "double"},
		{`123456789012345678901`, JSON, ""},
		{`1e999`, JSON, ""},
		{`"20"`, Text, "text"},
		{`"2026-03-15T10:30:00.0000000Z"`, Text, "text timestamptz"},
		{`true`, Boolean, "boolean"},
		{`[1]`, JSON, ""},
		{`{"a":1}`, JSON, ""},
		{`null`, Unknown, "bigint double boolean text timestamptz"},
	} {
		members, err := new(Scanner).Scan([]byte(`{"v": `+c.json+` }`), Sender{})
		if err != nil {
			t.Fatal(err)
		}
		var fits []string
		for typ := Bigint; typ < JSON; typ++ {
			if members[0].Fits(typ) {
				fits = append(fits, typ.String())
			}
		}
		if got := strings.Join(fits, " "); members[0].Type() != c.typ || got != c.fits || !members[0].Fits(JSON) {
			t.Errorf("%s is a %s and fits %q, want %s and %q", c.json, members[0].Type(), got, c.typ, c.fits)
		}
	}
}

func TestRowOfADeviceMessageNamesItsSender(t *testing.T) {
	const own = `{"deviceId":"d1","EventEnqueuedUtcTime":"1970-01-01T00:00:01.5000000Z"`
	from := SenderOf([]header{{"iothub-connection-device-id", []byte("d1")}, {"iothub-enqueuedtime", []byte("1500")}, {"iothub-message-source", []byte("Telemetry")}})
	var s Scanner
	for body, want := range map[string]string{
		`{"t":1,"DEVICEID":"other","moduleId":"m"}`:                   own + `,"t":1,"payload_DEVICEID":"other","payload_moduleId":"m"}`,
		`{"deviceId":"d\u0031","moduleId":null,"payload_deviceId":1}`: own + `,"payload_deviceId":1}`,
		`{"deviceId":7,"payload_deviceId":8}`:                         own + `,"payload_deviceId":7,"payload_payload_deviceId":8}`,
		`{"t":1,`:                                                     own + `,"body":"{\"t\":1,"}`,
		`[1]`:                                                         own + `,"body":"[1]"}`,
		"\xff\x00":                                                    own + `,"bodyBase64":"/wA="}`,
		"":                                                            own + `}`,
	} {
		members, err := s.Scan([]byte(body), from)
		if got := object(members); err != nil || got != want {
			t.Errorf("%q gives %s (%v), want %s", body, got, err, want)
		}
	}
}

func TestRowOfAGenericMessageHasItsTopic(t *testing.T) {
	from := SenderOf([]header{{"iothub-connection-device-id", []byte("d1")}, {"topic", []byte("porch/t")}})
	for body, want := range map[string]string{
		`21.5`:                `{"deviceId":"d1","mqttTopic":"porch/t","body":"21.5"}`,
		`{"topic":"x"}`:       `{"deviceId":"d1","mqttTopic":"porch/t","topic":"x"}`,
		`{"MqttTopic":"own"}`: `{"deviceId":"d1","MqttTopic":"own"}`,
		``:                    `{"deviceId":"d1","mqttTopic":"porch/t"}`,
	} {
		members, err := new(Scanner).Scan([]byte(body), from)
		if got := object(members); err != nil || got != want {
			t.Errorf("%q gives %s (%v), want %s", body, got, err, want)
		}
	}
}

func TestParseColumns(t *testing.T) {
	for list, want := range map[string]string{
		"n:bigint, at=TIMESTAMP,v double  precision,a:b:json": "n:bigint at:timestamptz v:double a:b:jsonb",
		"":               "",
		"n":              `column "n" needs a name and a type`,
		"n:money":        `column "n": unknown column type "money"`,
		"n:text,N:float": `column "N" is listed twice`,
	} {
		columns, err := ParseColumns(list)
		if got := listed(columns); err == nil && got != want || err != nil && (want == "" || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%q gives %q (%v), want %q", list, got, err, want)
		}
	}
	got := listed(Override([]Column{{"n", Double}, {"v", Unknown}}, []Column{{"N", Bigint}, {"w", Text}}))
	if want := "n:bigint v:unknown w:text"; got != want {
		t.Errorf("Override gives %s, want %s", got, want)
	}
}

func FuzzScanAgreesWithEncodingJSON(f *testing.F) {
	for _, seed := range []string{`{}`, ` {"a\n":"\u00e9\u0000", "b":[1,{"c":null}],"a\n":-1.5e3} `, `{"a":}`, `{"a":1}x`, `[1]`, `{"a":"\ud800"}`, `{"a":1,}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		members, err := new(Scanner).Scan(data, Sender{})
		var want map[string]json.RawMessage
		valid := json.Unmarshal(bytes.TrimPrefix(data, []byte("\uFEFF")), &want) == nil && want != nil && utf8.Valid(data)
		if valid != (err == nil) && !strings.Contains(fmt.Sprint(err), "nested more than") {
			t.Fatalf("Scan returns %v, and encoding/json says valid=%v", err, valid)
		}
		if err != nil {
			return
		}
		got := map[string]json.RawMessage{}
		for _, m := range members {
			got[string(m.Name)] = m.JSON
			var text string
			if m.Kind == String && (json.Unmarshal(m.JSON, &text) != nil || text != string(m.Text)) {
				t.Fatalf("the text of %s is %q", m.JSON, m.Text)
			}
			if !m.Fits(m.Type()) {
				t.Fatalf("%s does not fit its own type %s", m.JSON, m.Type())
			}
		}
		if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}
