package pipeline

import (
	"strings"
	"testing"
)

func TestWrongFunctionsAreRefused(t *testing.T) {
	const code = "function main() {}"
	for want, functions := range map[string]map[string]string{
		"":                   {"hex2Int": code, "a_b": code},
		"without the prefix": {"udf.f": code},
		"only once":          {"f": code, "F": code},
		"WebAssembly":        {"f": "\x00asm\x01"},
		"the code is empty":  {"f": " \n"},
		"at most 128 KiB":    {"f": code, "g": strings.Repeat("x", MaxFunctionBytes)},
	} {
		d := Default()
		d.Name, d.Query, d.Functions = "p", "q", FunctionsOf(functions)
		if err := d.Validate(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
