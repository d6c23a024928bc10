package manifest

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestLooseJSON(t *testing.T) {
	for text, want := range map[string]string{
		`{a:1,'b':['it\'s "x"',],}`:                        `{"a":1,"b":["it's \"x\""]}`,
		"{/* it's */a/**/:'http://h/*', // c\n}":           `{"a":"http://h/*"}`,
		"{a:\"1\n\\\\\",\u00a0b:[0x10,010,0.5,undefined]}": `{"a":"1\n\\","b":[16,8,0.5,null]}`,
		`{a:true,'a':false}`:                               `{"a":false}`,
		`{a:1,b:secret}`:                                   "syntax error at byte 8",
		`{a:1/**/2}`:                                       "syntax error at byte 9",
		`{a:'b}`:                                           "syntax error at byte 4",
		`{a:1`:                                             "syntax error at byte 4",
	} {
		v, err := decodeLoose(text)
		got := string(encode(v))
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func FuzzLooseJSON(f *testing.F) {
	f.Add(`{"a":["\\'//",-0,1e+3]}`)
	f.Add(`{a:'\'',\:/*`)
	f.Fuzz(func(t *testing.T, text string) {
		got, err := decodeLoose("/**/" + text)
		if want, _ := decode([]byte(text)); json.Valid([]byte(text)) && (err != nil || !reflect.DeepEqual(got, want)) {
			t.Errorf("a comment changed %v to %v, %v", want, got, err)
		}
	})
}
