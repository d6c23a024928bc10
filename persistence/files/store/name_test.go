package store

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestNamesArePaths(t *testing.T) {
	for name, want := range map[string]string{
		"dev1/x/y.jpg":   "dev1/x/y.jpg",
		"plant:1/a b":    "plant%3A1/a b",
		"../../etc/x":    "%2E%2E/%2E%2E/etc/x",
		"a//./b":         "a/%/%2E/b",
		"/a/":            "%/a/%",
		`c:\win`:         "c%3A%5Cwin",
		"100%25":         "100%2525",
		"a\x00b\xff":     "a%00b%FF",
		"end. /end ":     "end.%20/end%20",
		"größe/.gemello": "größe/.gemello",
	} {
		got, err := Ref{"uploads", name}.path()
		if err != nil || got != "uploads/"+want {
			t.Errorf("%q lies at %q (%v), want %q", name, got, err, want)
		}
	}
	for _, bad := range []string{"", strings.Repeat("a", 241), strings.Repeat("a/", 513)} {
		if _, err := (Ref{"uploads", bad}).path(); err == nil {
			t.Errorf("%.20q… is a name", bad)
		}
	}
	for _, bad := range []string{"", "ab", "Uploads", ".gemello", "a--b", "-ab", "..", "a/b", strings.Repeat("a", 64)} {
		if CheckContainer(bad) == nil {
			t.Errorf("%q is a container", bad)
		}
	}
}

// FuzzPath looks for a name that leads out of its container or is not read back.
func FuzzPath(f *testing.F) {
	for _, s := range []string{"dev1/x", "../..", "a//b", "%41", "\\..\\", "é/\x80"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, name string) {
		at, err := Ref{"uploads", name}.path()
		if err != nil {
			return
		}
		if !filepath.IsLocal(at) || filepath.ToSlash(filepath.Clean(at)) != at || !strings.HasPrefix(at, "uploads/") {
			t.Fatalf("%q lies at %q", name, at)
		}
		var back []string
		for s := range strings.SplitSeq(strings.TrimPrefix(at, "uploads/"), "/") {
			b, ok := segment(s)
			if !ok {
				t.Fatalf("%q of %q can't be read", s, name)
			}
			back = append(back, b)
		}
		if got := strings.Join(back, "/"); got != name {
			t.Fatalf("%q is read as %q", name, got)
		}
	})
}
