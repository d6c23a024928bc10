package files

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/store"
)

// signedLines names the lines of a signed text in the version that the hub issues.
var signedLines = strings.Fields("sp st se resource si sip spr sv sr snapshot ses rscc rscd rsce rscl rsct")

// TestNoSignatureIsValidForAnythingElse issues signatures for random names, and tries each in two
// ways that a device could: with fields changed, and with the same signed text cut into fields at
// other line feeds. Whatever the verifier accepts has to be the grant that was issued.
func TestNoSignatureIsValidForAnythingElse(t *testing.T) {
	f := open(t, nil)
	now := time.Date(2030, 1, 2, 3, 0, 0, 0, time.UTC)
	r := rand.New(rand.NewPCG(31, 2))
	words := []string{
		"", "x", "/", "d2/x", "..", "%0A", "\r", " ", "+", "&sp=rwd", "é", "r", "rwd", "b", "c", "sco", "https", "2099-01-01", "2021-08-06", "2012-02-12",
		"\n", "\n\n", "/blob/myhub/uploads", "/blob/myhub/exports/devices.txt", "\n\n2099-01-01\n/blob/myhub/uploads/d2/x",
	}
	text := func(most int) (s string) {
		for range r.IntN(most + 1) {
			s += words[r.IntN(len(words))]
		}
		return s
	}
	issued, accepted := 0, 0
	for range 400 {
		name, permissions, binding := "d1/"+text(4), "rw", ""
		expires := now.Add(time.Duration(1+r.IntN(3600)) * time.Second)
		var g Grant
		var err error
		if r.IntN(2) == 0 {
			binding = fmt.Sprint(r.Uint32())
			g, err = f.GrantUpload("h", name, binding, expires)
		} else {
			permissions = permissions[:1+r.IntN(2)]
			g, err = f.Grant("h", name, permissions, expires)
		}
		if errors.Is(err, store.ErrName) {
			continue
		}
		q, e := url.ParseQuery(strings.TrimPrefix(g.Query, "?"))
		if err != nil || e != nil || strings.Contains(name, "\n") {
			t.Fatalf("%q was signed: %v, %v", name, err, e)
		}
		issued++
		q.Set("resource", "/blob/myhub/uploads/"+name)
		valid := func(q url.Values) bool {
			container, blob, _ := strings.Cut(strings.TrimPrefix(q.Get("resource"), "/blob/myhub/"), "/")
			got, err := f.key.Verify(q, container, []string{blob}, netip.Addr{}, now)
			if err == nil && (got.Container != "uploads" || got.Blob != name || got.Permissions != permissions || !got.Expires.Equal(expires) || got.Binding != binding) {
				t.Fatalf("the signature for %q is valid as %+v with %q", name, got, q)
			}
			return err == nil
		}
		if !valid(q) {
			t.Fatalf("the signature for %q is not valid", name)
		}
		var fields []string
		for _, field := range signedLines {
			fields = append(fields, q.Get(field))
		}
		lines := strings.Split(strings.Join(fields, "\n"), "\n")
		for range 30 {
			changed := maps.Clone(q)
			for range 1 + r.IntN(3) {
				field := append(slices.Clip(signedLines), "ss", "srt")[r.IntN(len(signedLines)+2)]
				changed[field] = [][]string{{text(2)}, {q.Get(field) + text(1)}, {q.Get(field), text(1)}, nil}[r.IntN(4)]
			}
			if valid(changed) {
				accepted++
			}
			// Older versions sign fewer lines, which leaves some to be merged into one field.
			layout := [][]string{
				signedLines, slices.Concat(signedLines[:10], signedLines[11:]), slices.Concat(signedLines[:8], signedLines[11:]),
				slices.Concat(signedLines[:5], signedLines[7:8]),
			}[r.IntN(4)]
			cut, long, rest := url.Values{"sig": q["sig"], "sr": {"b"}}, r.IntN(len(layout)), lines
			for i, field := range layout {
				n := 1
				if i == long {
					n += len(lines) - len(layout)
				}
				cut.Set(field, strings.Join(rest[:n], "\n"))
				rest = rest[n:]
			}
			valid(cut)
		}
	}
	if issued < 200 || accepted == 0 {
		t.Errorf("the test saw too little: %d signatures, %d harmless changes", issued, accepted)
	}
}

func TestADeviceNamedLikeADotSegmentCannotUpload(t *testing.T) {
	f := open(t, nil)
	for _, name := range []string{"./d2/x", "../exports/devices.txt"} {
		if _, err := f.GrantUpload("h", name, "b", time.Now()); !errors.Is(err, store.ErrName) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestAKeyThatCannotBeReadIsNotReplacedByTheFirst(t *testing.T) {
	damaged := errors.New("damaged")
	f := open(t, func(o *Options) { o.Secret = func() ([]byte, error) { return nil, damaged } })
	if _, err := f.ConnectionString("h"); !errors.Is(err, damaged) {
		t.Errorf("connection string: %v", err)
	}
	if _, err := f.Containers().Read(t.Context(), "https://hub.example.org/uploads?sig=x", "x"); !errors.Is(err, damaged) {
		t.Errorf("container: %v", err)
	}
}

func TestTheFirstKeyIsMadeOfTheHubKey(t *testing.T) {
	f := open(t, func(o *Options) { o.Secret = func() ([]byte, error) { return nil, nil } })
	const want = "AccountKey=faV5qf52v/6nu+OGXdto237WpJFXH3GPZlsC8iKN28KDW/pAPq09s8ohMTZxwR9bg0vaDyTfs63cCmJ1wMinqg==;"
	if got, err := f.ConnectionString("h"); err != nil || !strings.Contains(got, want) {
		t.Errorf("%s, %v", got, err)
	}
}
