package udf

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

func decoded(e *Engine, code string) string {
	v, _, err := e.Run(new(sql.Envelope).DecoderCall(sql.NewDecoder(code), windows.RecordOf(&windows.Object{})), 0)
	if err != nil {
		return err.Error()
	}
	return string(jsontext.AppendValue(nil, &v))
}

func TestBufferWorksAsInNode(t *testing.T) {
	e := newEngine(t)
	for expr, want := range map[string]string{
		"b.readInt16BE(0), b.readUInt16LE(), b.readUint8(1), b.readFloatBE(2)":             "[-2,65279,254,3.5]",
		"b.readIntBE(0, 3), b.readUIntLE(1, 3), b.slice(2).readUInt32BE(0)":                "[-448,6308094,1080033280]",
		"b.toString('hex', 1, 3), b.toString('base64'), Buffer.from('__4', 'base64')[1]":   `["fe40","//5AYAAA",254]`,
		"Buffer.from('21 °C').length, `${Buffer.from([50, 194, 176, 255, 67])}`":           "[6,\"2°\ufffdC\"]",
		"b.writeUInt16LE(258, 1), Buffer.concat([b, b], 7).toString('hex')":                `[3,"ff0201600000ff"]`,
		"Buffer.isBuffer(b.subarray(1)), b.equals(new Buffer(b)), b.copy(Buffer.alloc(2))": "[true,true,2]",
		"b.slice(0, 3).readInt32BE(0)":                                                     "RangeError: a Buffer of length 3 has no 4 bytes at offset 0",
		"Buffer.from(undefined)":                                                           "TypeError",
	} {
		code := "function decodeUplink() { const b = Buffer.from('fffe40600000', 'hex'); return { data: [" + expr + "] } }"
		if got := decoded(e, code); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", expr, got, want)
		}
	}
}

func TestACodecMayExportItsFunction(t *testing.T) {
	e := newEngine(t)
	for _, code := range []string{
		"function decodeUplink() { return { data: [1] } } exports.decodeUplink = decodeUplink",
		"exports.decodeUplink = () => ({ data: [1] })",
		"module.exports = { decodeUplink: () => ({ data: [1] }) }",
		"const Buffer = 1, module = { exports: {} }; function Decoder() { return [Buffer] } module.exports = {}",
		// A bundled library becomes a global only if there is no module.
		"if (typeof module === 'object') module.exports = 1; else this.library = 1; function Decoder() { return [library] }",
	} {
		if got := decoded(e, code); got != "[1]" {
			t.Errorf("%s: %s", code, got)
		}
	}
}
