package sas

import (
	"errors"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"
)

// testKey is what the SDKs signed the texts below with: the bytes 0 to 31.
func testKey(t testing.TB) Key {
	t.Helper()
	b := make([]byte, 32)
	for i := range b {
		b[i] = byte(i)
	}
	k, err := NewKey("gemello", b)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

var (
	now  = time.Date(2030, 1, 2, 3, 0, 0, 0, time.UTC)
	from = netip.MustParseAddr("10.0.0.5")
)

func TestSignaturesOfSDKsAreVerified(t *testing.T) {
	k := testKey(t)
	for _, c := range []struct{ name, blob, query string }{
		{"Python 12.31 with address, protocol and type", "dev1/a b+c.txt", "se=2030-01-02T03%3A04%3A05Z&sp=rw&sip=10.0.0.1-10.0.0.9&spr=https&sv=2026-10-06&sr=b&rsct=text/plain&sig=hAC54UeB7Gki0iac0ucf0Siy0dFQNpTpIRNd6o7vPss%3D"},
		{"Python 12.31, container", "any", "se=2030-01-02T03%3A04%3A05Z&sp=rl&sv=2026-10-06&sr=c&sig=HnxuIeORaLL6g0HAshYbiKJ6ad3bNqLtaztwX9weZrk%3D"},
		{"Python 12.31, account", "any", "se=2030-01-02T03%3A04%3A05Z&sp=rl&sv=2026-10-06&ss=b&srt=sco&sig=WwC0/hjpkiBeYdu4W/Lh/4U04yzTHxQmyu%2BzywZwp8c%3D"},
		{"Node 12", "dev1/x", "sv=2026-04-06&spr=https&se=2030-01-02T03%3A04%3A05Z&sr=b&sp=rw&sig=cFwNkKDHceCdR9d9eR7TKNbhZzYeGFa3oGJpAlRCUB4%3D"},
		{"Node, 2020-02-10", "dev1/x", "sv=2020-02-10&se=2030-01-02T03%3A04%3A05Z&sr=b&sp=rw&sig=%2BV%2BIVApsRVQyAwWb%2Fe35pC1SsOk9FXwTkcz0X%2FBSzlo%3D"},
		{"Node, 2018-11-09", "dev1/x", "sv=2018-11-09&se=2030-01-02T03%3A04%3A05Z&sr=b&sp=rw&sig=UDjsyVsYrFy5qIO%2Bgb6mPOIWrhIIdWDSZaYGVHkijNk%3D"},
		{"2018-03-28, plus sign not escaped", "dev1/x", "sv=2018-03-28&se=2030-01-02T03:04:05Z&sr=b&sp=rw&sig=Zdq0KGpXVUzoHaYKqr+Dm6q0UlAGmZfPPu3p0B8NYm4="},
		{"Node, 2015-04-05", "dev1/x", "sv=2015-04-05&se=2030-01-02T03%3A04%3A05Z&sr=b&sp=rw&sig=QZ8ako2jgiJVk%2Be5Oh%2B438RWo2MopaqXIftVbwCH7gk%3D"},
		{"2012-02-12", "dev1/x", "sv=2012-02-12&se=2030-01-02T03:04:05Z&sr=b&sp=rw&sig=MRGb1f87GhmCskoVFP1RaMvNnIMS3XkO5SZjO6%2BV66s="},
	} {
		q, err := url.ParseQuery(c.query)
		if err != nil {
			t.Fatal(err)
		}
		g, err := k.Verify(q, "uploads", []string{"no", c.blob}, from, now)
		if err != nil || !g.May("r", "o") || g.May("d", "o") || g.Blob != "" && g.Blob != c.blob {
			t.Errorf("%s: %+v, %v", c.name, g, err)
		}
		if _, err := k.Verify(q, "uploads", []string{c.blob}, from, now.Add(time.Hour)); !errors.Is(err, ErrRefused) {
			t.Errorf("%s, expired: %v", c.name, err)
		}
		if q.Get("ss") == "" {
			if _, err := k.Verify(q, "others", []string{c.blob}, from, now); !errors.Is(err, ErrRefused) {
				t.Errorf("%s, for another container: %v", c.name, err)
			}
		}
		q.Set("sp", "rwd")
		if _, err := k.Verify(q, "uploads", []string{c.blob}, from, now); !errors.Is(err, ErrRefused) {
			t.Errorf("%s, with a right more: %v", c.name, err)
		}
	}
}

func TestOwnSignaturesAreForOneBlobAndTime(t *testing.T) {
	k := testKey(t)
	text := k.Query(Grant{Container: "uploads", Blob: "dev1/x", Permissions: "rw", Expires: now.Add(time.Hour)})
	q, err := url.ParseQuery(strings.TrimPrefix(text, "?"))
	if err != nil || text[0] != '?' {
		t.Fatalf("%s: %v", text, err)
	}
	if g, err := k.Verify(q, "uploads", []string{"dev1/x"}, from, now); err != nil || !g.Expires.Equal(now.Add(time.Hour)) {
		t.Errorf("%+v: %v", g, err)
	}
	if _, err := k.Verify(q, "uploads", []string{"dev2/x"}, from, now); !errors.Is(err, ErrRefused) {
		t.Errorf("another blob: %v", err)
	}
	if _, err := k.Verify(q, "uploads", nil, from, now); !errors.Is(err, ErrRefused) {
		t.Errorf("its container: %v", err)
	}
	other, _ := NewKey("gemello", make([]byte, 32))
	if _, err := other.Verify(q, "uploads", []string{"dev1/x"}, from, now); !errors.Is(err, ErrRefused) {
		t.Errorf("another key: %v", err)
	}
}

func TestASignatureMayNameAddressesAndABeginning(t *testing.T) {
	k := testKey(t)
	for _, c := range []struct {
		key, value string
		ok         bool
	}{
		{"sip", "10.0.0.5", true}, {"sip", "10.0.0.6", false}, {"sip", "10.0.0.1-10.0.0.5", true}, {"sip", "x", false},
		{"st", "2030-01-02T03:04Z", true}, {"st", "2030-01-02T03:06Z", false}, {"st", "2030-01-01", true}, {"st", "soon", false},
		{"si", "policy", false},
	} {
		q := url.Values{"sv": {"2021-08-06"}, "sr": {"c"}, "sp": {"r"}, "se": {"2030-01-03"}, c.key: {c.value}}
		q.Set("sig", k.sign(serviceText(q, k.Account, "uploads", "")))
		if _, err := k.Verify(q, "uploads", nil, from, now); (err == nil) != c.ok {
			t.Errorf("%s=%s: %v", c.key, c.value, err)
		}
	}
}

// FuzzVerify looks for a query that is let in without the key, or breaks the reader.
func FuzzVerify(f *testing.F) {
	f.Add("sv=2021-08-06&sr=b&sp=rw&se=2030-01-02T03:04:05Z&sig=AAAA", "dev1/x")
	f.Add("ss=b&srt=sco&sv=2026-10-06&sp=r&se=2031-01-01&sig=", "")
	f.Add("sip=1-2&st=2020-01-01&sr=c&sig=x", "a")
	k := testKey(f)
	f.Fuzz(func(t *testing.T, query, blob string) {
		q, err := url.ParseQuery(query)
		if err != nil {
			return
		}
		if g, err := k.Verify(q, "uploads", []string{blob}, from, now); err == nil {
			t.Fatalf("%q is %+v", query, g)
		}
		q.Set("sig", k.sign(serviceText(q, k.Account, "uploads", "")))
		if _, err := k.Verify(q, "uploads", []string{blob}, from, now); err != nil && !errors.Is(err, ErrRefused) {
			t.Fatal(err)
		}
	})
}
