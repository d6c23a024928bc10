package campaign

import (
	"math"
	"net/url"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestOfferIDsGrowAndFitIn31Bits(t *testing.T) {
	for _, at := range []time.Time{{}, testNow, testNow.AddDate(200, 0, 0)} {
		first := NextOfferID(0, at)
		if second := NextOfferID(first, at); first < 1 || second <= first || second > math.MaxInt32 {
			t.Errorf("at %s, offer %d follows offer %d", at, second, first)
		}
	}
}

func TestDownloadPathsStayUnder200Bytes(t *testing.T) {
	for _, c := range []struct{ device, file, suffix string }{
		{"d1", "fw.swu", "/DEFAULT/controller/v1/d1/softwaremodules/2000000000/artifacts/fw.swu"},
		{"a#b?", "my fw.swu", "/a%23b%3F/softwaremodules/2000000000/artifacts/my%20fw.swu"},
		{strings.Repeat("d", 128), strings.Repeat("f", 100) + ".swu", "fff.swu"},
		{"d1", strings.Repeat("é", 100) + ".bin", "%C3%A9.bin"},
		{"d1", "..", "/artifacts/f"},
	} {
		path := DownloadPath(c.device, 2e9, c.file)
		if plain, err := url.PathUnescape(path); err != nil || !utf8.ValidString(plain) || len(path) >= 200 || !strings.HasSuffix(path, c.suffix) {
			t.Errorf("%q has %d bytes (%v)", path, len(path), err)
		}
	}
}

func TestParseAnswer(t *testing.T) {
	for patch, want := range map[string]Answer{
		`{"gemelloUpdate":{"id":7,"version":"2","status":"failed","detail":"x"}}`: {7, "2", RowFailed, "x"},
		`{"gemelloUpdate":{"id":"7","status":"installing","detail":null}}`:        {ID: 7, Status: RowInstalling},
		`{"gemelloUpdate":{"id":7.0,"status":"failed","detail":{"code":3}}}`:      {ID: 7, Status: RowFailed, Detail: `{"code":3}`},
		`{"\u0067emelloUpdate":{"status":"succeeded"}}`:                           {Status: RowSucceeded},
		`{"gemelloUpdate":{"id":null,"status":"succeeded"}}`:                      {ID: -1, Status: RowSucceeded},
		`{"gemelloUpdate":{"id":7.5,"status":"succeeded"}}`:                       {ID: -1, Status: RowSucceeded},
		`{"gemelloUpdate":{"id":7,"Status":"succeeded"}}`:                         {},
		`{"gemelloUpdate":{"id":7,"status":"skipped"}}`:                           {},
		`{"nested":{"gemelloUpdate":{"id":7,"status":"succeeded"}}}`:              {},
	} {
		if got, ok := ParseAnswer([]byte(patch)); ok != (want != Answer{}) || ok && got != want {
			t.Errorf("%s: %+v, %t", patch, got, ok)
		}
	}
}

func FuzzParseAnswer(f *testing.F) {
	f.Add([]byte(`{"\u0067emelloUpdate":{"id":"7","status":"failed","detail":"x` + strings.Repeat("é", MaxDetail) + `"}}`))
	f.Fuzz(func(t *testing.T, patch []byte) {
		if a, ok := ParseAnswer(patch); ok && (!MayAnswer(patch) || len(a.Detail) > MaxDetail || !utf8.ValidString(a.Detail) || a.ID > math.MaxInt32) {
			t.Fatalf("%q gives %+v", patch, a)
		}
	})
}
