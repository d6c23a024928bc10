package rest

import (
	"net/http"
	"slices"
	"testing"
)

func TestOwnHeadersGoOutInLowerCase(t *testing.T) {
	h := http.Header{}
	for _, name := range []string{"x-ms-command-statuscode", "iothub-errorcode", "Content-Type"} {
		h.Set(name, "v")
	}
	SetETag(h, "e")
	OwnHeaders(h)
	var names []string
	for name := range h {
		names = append(names, name)
	}
	if slices.Sort(names); !slices.Equal(names, []string{"Content-Type", "ETag", "iothub-errorcode", "x-ms-command-statuscode"}) {
		t.Errorf("names %q", names)
	}
}
