package rest

import (
	"net/url"
	"slices"
	"strings"
)

// target is what a path names.
type target struct {
	container string
	// blobs are the names that the path may stand for, the most likely first. Node sends a name
	// as it is, C# escapes its slashes and Java writes a plus sign for a blank: which it was
	// only the signature knows. Empty: the container itself.
	blobs []string
}

// targetOf reads /CONTAINER/BLOB, or /ACCOUNT/CONTAINER/BLOB: SDKs expect the latter where the
// host is an address or localhost.
func targetOf(u *url.URL, account string) target {
	path := strings.TrimPrefix(u.EscapedPath(), "/")
	first, rest, _ := strings.Cut(path, "/")
	if first == account {
		first, rest, _ = strings.Cut(rest, "/")
	}
	t := target{container: first}
	if rest == "" {
		return t
	}
	if name, err := url.PathUnescape(rest); err == nil {
		t.blobs = append(t.blobs, name)
	}
	if strings.Contains(rest, "+") {
		if name, err := url.QueryUnescape(rest); err == nil {
			t.blobs = append(t.blobs, name)
		}
	}
	// A name with a percent sign that nobody escaped.
	if !slices.Contains(t.blobs, rest) {
		t.blobs = append(t.blobs, rest)
	}
	return t
}
