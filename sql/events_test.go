package sql

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestPayloadsOfSeveralEvents(t *testing.T) {
	for payload, want := range map[string]string{
		`[{"a":1},{"a":2}]`:              `{"a":1} | {"a":2}`,
		" [ {\"a\":[1]}\n, 5 ,null] \n":  `{"a":[1]} | 5 | null`,
		`[{"a":"],{"}]`:                  `{"a":"],{"}`,
		`[]`:                             "",
		"{\"a\":1}\n{\"a\":2}":           `{"a":1} | {"a":2}`,
		"{\"a\":1}\r\n\r\n{\"a\":2}\r\n": `{"a":1} | {"a":2}`,
		"{\"a\":1}\noops\n{\"a\":2}":     `{"a":1} | oops | {"a":2}`,
		"{\"a\":1\n{\"a\":2}":            `{"a":1 | {"a":2}`,
		"{\"a\":1}\n{\"a\":2":            `{"a":1} | {"a":2`,

		"{\n\"a\":1,\n\"b\":oops\n}":   "one",
		"{\"a\":[\n{\"b\":1}\n],oops}": "one",
		`{"a":1}{"a":2}`:               "one",
		"oops\noops":                   "one",
		"":                             "one",
		" \n ":                         "one",

		`[{"a":1},{"a":2]`: "cannot read the payload at byte 15: unexpected character in the JSON; expected ',' or the closing bracket",
		`[{"a":1},`:        "cannot read the payload at byte 9: the JSON is incomplete; expected a value",
		`[1,2,"x"]`:        "cannot read the payload at byte 0: the payload is an array that contains no JSON object",
		`[{"a":1}] x`:      "cannot read the payload at byte 10: unexpected text after the JSON array",
		`[{},` + strings.Repeat(`{},`, MaxEvents) + `{}]`:   "cannot read the payload at byte 30001: the payload has more than 10000 events; send them in several messages",
		"{}\n" + strings.Repeat("{}\n", MaxEvents) + "{}\n": "cannot read the payload at byte 30000: the payload has more than 10000 events; send them in several messages",
	} {
		events, several, err := scannerOf("a").Events([]byte(payload))
		got := "one"
		if err != nil {
			got = err.Error()
		} else if several {
			texts := make([]string, len(events))
			for i := range events {
				texts[i] = string(events[i])
			}
			got = strings.Join(texts, " | ")
		}
		if got != want {
			t.Errorf("%.60q:\n got %s\nwant %s", payload, got, want)
		}
	}
}

// The elements of an array are those of the standard library, and each can be
// read by itself if it is an object.
func FuzzEvents(f *testing.F) {
	for _, s := range []string{`[{"a":1},{"a":2}]`, "{\"a\":1}\n{\"a\":2}\n", `[{},[],"]",1e5]`, `[[[{}]]]`, "[", "{}\n[", "\n{\n}\n{}"} {
		f.Add([]byte(s))
	}
	s := scannerOf("a")
	f.Fuzz(func(t *testing.T, data []byte) {
		events, several, err := s.Events(data)
		if err != nil || !several {
			if len(events) > 0 {
				t.Fatalf("%q: %d events with %v", data, len(events), err)
			}
			return
		}
		var want []json.RawMessage
		if json.Unmarshal(data, &want) == nil {
			if len(want) != len(events) {
				t.Fatalf("%q: %d events, want %d", data, len(events), len(want))
			}
			for i := range want {
				if string(want[i]) != string(events[i]) {
					t.Fatalf("%q: event %d is %q, want %q", data, i, events[i], want[i])
				}
			}
		}
		texts := make([]string, len(events))
		for i := range events {
			texts[i] = string(events[i])
		}
		for i := range texts { // reading one spoils no other
			if string(events[i]) != texts[i] {
				t.Fatalf("%q: event %d changed", data, i)
			}
			_ = s.Scan(events[i], &Envelope{}) // foreign bytes: it may refuse, not fail
		}
	})
}
