package payload

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"math"
	"math/big"
	"reflect"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"
)

func fromHex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// cborValues maps items to their JSON. Most are examples from appendix A of RFC 8949.
var cborValues = map[string]string{
	"00": "0", "1903e8": "1000", "1bffffffffffffffff": "18446744073709551615", "3903e7": "-1000",
	"3b7fffffffffffffff": "-9223372036854775808", "3bffffffffffffffff": "-18446744073709551616",
	"c249010000000000000000": "18446744073709551616", "c349010000000000000000": "-18446744073709551617",
	"c25881" + strings.Repeat("ff", 129): "null", "c48221196ab3": "27315e-2",
	"f93c00": "1.0", "f93e00": "1.5", "f97bff": "65504.0", "f90001": "5.960464477539063e-08", "f9c400": "-4.0",
	"fa47c35000": "100000.0", "fa7f7fffff": "3.4028234663852886e+38", "fb3ff199999999999a": "1.1",
	"f97c00": "null", "f97e00": "null", "faff800000": "null", "fb7ff8000000000000": "null",
	"f4": "false", "f5": "true", "f6": "null", "f7": "null", "f8ff": "null",
	"c074323031332d30332d32315432303a30343a30305a": `"2013-03-21T20:04:00Z"`,
	"c11a514b67b0": `"2013-03-21T20:04:00.0000000Z"`, "c1fb41d452d9ec066666": `"2013-03-21T20:04:00.1000000Z"`,
	"c11b0000018f00000000": "1713691951104", // milliseconds by mistake
	"4401020304":           `"AQIDBA=="`, "5f42010243030405ff": `"AQIDBAU="`, "d82063613a62": `"a:b"`,
	"62225c": `"\"\\"`, "63e6b0b4": `"水"`, "610a": `"\u000a"`, "7f657374726561646d696e67ff": `"streaming"`,
	"9f018202039f0405ffff": "[1,[2,3],[4,5]]", "bf616201616102ff": `{"b":1,"a":2}`,
	"a4 0102 2103 f504 410105": `{"1":2,"-2":3,"true":4,"AQ==":5}`,
}

func TestCBORValuesBecomeJSON(t *testing.T) {
	for item, want := range cborValues {
		if got := decoded(new(Decoder), cborFormat, fromHex(t, "a16176"+item)); got != `{"v":`+want+`}` {
			t.Errorf("%.40s gives %s, want %s", item, got, want)
		}
	}
}

func TestCBOREvents(t *testing.T) {
	const two, at = "{\"v\":1}\n{\"v\":2}", "!!cannot read the CBOR at byte "
	for _, c := range []struct{ name, value, want string }{
		{"array", "82 a1617601 a1617602", two},
		{"array of indefinite length", "9f a1617601 a1617602 ff", two},
		{"sequence", "a1617601 a1617602", two},
		{"self-described", "d9d9f7 82 a1617601 a1617602", two},
		{"rest of a buffer", "a1617600 000000", `{"v":0}`},
		{"empty array", "80", ""},
		{"deepest", strings.Repeat("a160", 64) + "01", strings.Repeat(`{"":`, 64) + "1" + strings.Repeat("}", 64)},
		{"most tags", strings.Repeat("c6", 64) + "a16176" + strings.Repeat("c6", 64) + "01", `{"v":1}`},
		{"element that is no map", "82 07 a1617601", "!the event is not a CBOR map\n{\"v\":1}"},

		{"maps nested 10,000 deep", strings.Repeat("a160", 10_000) + "01", at + "129: the payload is nested more than 64 levels deep"},
		{"arrays nested 10,000 deep", strings.Repeat("81", 10_000) + "01", at + "66: the payload is nested more than 64 levels deep"},
		{"value in 10,000 tags", "a16176" + strings.Repeat("c6", 10_000) + "01", at + "68: the payload is nested more than 64 levels deep"},
		{"map in 10,000 tags", strings.Repeat("c6", 10_000) + "a0", at + "65: the payload is nested more than 64 levels deep"},
		{"truncated", "a2617601", at + "4: the payload is truncated"},
		{"huge array", "a16176 9bffffffffffffffff 01", at + "13: the payload is truncated"},
		{"huge string", "a16176 5bffffffffffffffff 01", at + "13: the payload is truncated"},
		{"stray break", "a16176ff", at + "3: no item begins with the byte 0xff"},
		{"not UTF-8", "a1617661ff", at + "4: a text string is not valid UTF-8"},
		{"array as key", "a18001", at + "1: a map has a key that is an array or a map"},
		{"reference", "a16176d81900", at + "5: the tag 25 refers to an earlier value, which is not supported; turn off string references and value sharing in the encoder"},
		{"something after the map", "a1617601 05", at + "4: expected a map or an array of maps"},
		{"no map", "820102", at + "0: the payload is an array that contains no map"},
		{"number", "05", "!!the payload is not a CBOR map or array"},
		{"JSON", hex.EncodeToString([]byte(`{"v":1}`)), "!!the payload is JSON, but the pipeline's format is cbor"},
		{"too many events", strings.Repeat("a0", 10_001), "!!the payload has more than 10000 events; send them in several messages"},
		{"too much JSON", "a16176 9f" + strings.Repeat("f4", 1_000_000) + "ff", "!!the events of the payload exceed the limit of 4194304 bytes when they are converted to JSON; send them in several messages"},
	} {
		if got := decoded(new(Decoder), cborFormat, fromHex(t, c.value)); got != c.want {
			t.Errorf("%s:\n%.300s\nwant\n%s", c.name, got, c.want)
		}
	}
}

// asJSON returns a value of the library as encoding/json would decode our JSON for it. It reports
// false for a value that has no obvious JSON.
func asJSON(v any) (_ any, ok bool) {
	switch v := v.(type) {
	case nil, bool, string:
		return v, true
	case uint64:
		return float64(v), true
	case int64:
		return float64(v), true
	case big.Int:
		f, _ := v.Float64()
		return f, true
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return nil, true
		}
		return v, true
	case []byte:
		return base64.StdEncoding.EncodeToString(v), true
	case []any:
		for i := range v {
			if v[i], ok = asJSON(v[i]); !ok {
				return nil, false
			}
		}
		return v, true
	case map[string]any:
		for name := range v {
			if v[name], ok = asJSON(v[name]); !ok {
				return nil, false
			}
		}
		return v, true
	}
	return nil, false
}

// FuzzCBOR compares the reader with an independent implementation.
func FuzzCBOR(f *testing.F) {
	for item := range cborValues {
		f.Add(fromHex(f, "a16176"+item))
	}
	f.Add(fromHex(f, "d9d9f7 82 a1617601 07 a0 00"))
	wellFormed, err := cbor.DecOptions{MaxNestedLevels: 65535, MaxArrayElements: math.MaxInt32, MaxMapPairs: math.MaxInt32}.DecMode()
	if err != nil {
		f.Fatal(err)
	}
	simple, err := cbor.DecOptions{TagsMd: cbor.TagsForbidden, DupMapKey: cbor.DupMapKeyEnforcedAPF, DefaultMapType: reflect.TypeFor[map[string]any]()}.DecMode()
	if err != nil {
		f.Fatal(err)
	}
	var d Decoder
	format := NewFormat(cborFormat)
	f.Fuzz(func(t *testing.T, value []byte) {
		batch, fault := checkConverted(t, &d, &format, value)
		for _, e := range batch.Events {
			if err := wellFormed.Wellformed(e.Raw); err != nil && len(e.Raw) < 65535 {
				t.Fatalf("the event %x is accepted, but the library says: %v", e.Raw, err)
			}
		}
		var theirs any
		if len(value) > 1<<16 || simple.Unmarshal(value, &theirs) != nil {
			return
		}
		want, ok := asJSON(theirs)
		if object, isObject := want.(map[string]any); !ok || !isObject || len(object) == 0 {
			return
		}
		if fault != nil || len(batch.Events) != 1 {
			t.Fatalf("%d events and the error %v, but the library reads %v", len(batch.Events), fault, want)
		}
		var got any
		// The library reads a key that is null as "", or as the key before it.
		if text := batch.Events[0].JSON; !strings.Contains(string(text), `"null":`) && (json.Unmarshal(text, &got) != nil || !reflect.DeepEqual(got, want)) {
			t.Fatalf("%s, but the library reads %v", text, want)
		}
	})
}
