package udf

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// None of these calls has a time limit, as in a replay.
func TestADecoderGivesItsDataOrAnOrdinaryError(t *testing.T) {
	engine := NewEngine()
	defer engine.Close()
	input := windows.RecordOf(&windows.Object{Fields: []windows.Field{
		{Name: "bytes", Value: windows.ArrayOf([]windows.Value{windows.BigintOf(255)})}, {Name: "fPort", Value: windows.BigintOf(2)},
	}})
	uplink := func(body string) string { return "function main() {} function decodeUplink(input) {" + body + "}" }
	for code, want := range map[string]string{
		uplink("return {data: {a: Array.isArray(input.bytes), b: input.bytes[0], p: input.fPort, y: input.recvTime.getFullYear()}, errors: []}"): `{"a":true,"b":255,"p":2,"y":1970}`,
		"const decodeUplink = (i) => ({data: [{}], warnings: ['w']})":                                                                            `[{}]`,
		"function Decoder(bytes, port) { return {b: bytes[0], port} }":                                                                           `{"b":255,"port":2}`,
		"function Decode(port, bytes) { return {b: bytes[0], port} }":                                                                            `{"b":255,"port":2}`,
		"var driver = {n: 1, decodeUplink() { return {data: {n: this.n}} }}":                                                                     `{"n":1}`,
		"// if (typeof module !== 'undefined')\nexports.decodeUplink = () => ({data: {n: 2}})":                                                   `{"n":2}`,
		uplink("return {}"):                                        "[]",
		uplink("return {temperature: 1}"):                          "null",
		uplink("return {data: {}, errors: ['a', new Error('b')]}"): "!a; b",
		uplink("throw new Error('bad')"):                           "!Error: bad",
		uplink("for (;;) { try { for (;;); } catch {} }"):          "!it exceeded the limit of 1000000 steps",
		uplink("return decodeUplink(input)"):                       "!it exceeded the recursion limit",
		uplink("new ArrayBuffer(1 << 26)"):                         "!it exceeded the memory limit",
		"function decode() {}":                                     "!the code defines no function decodeUplink",
	} {
		v, _, err := engine.Run(new(sql.Envelope).DecoderCall(sql.NewDecoder(code), input), 0)
		got := string(jsontext.AppendValue(nil, &v))
		if err != nil {
			got = "!" + err.Error()
		}
		if _, runaway := errors.AsType[*sql.Runaway](err); runaway || !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s (runaway: %t), want %s", code, got, runaway, want)
		}
	}
}
