package historyapi

import (
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sinks/encode"
)

// formatJSON is one JSON object with the rows of a query and their description.
const formatJSON encode.Format = "json"

func contentType(f encode.Format) string {
	if f == formatJSON {
		return rest.JSONType
	}
	return f.ContentType()
}

// chooseFormat returns the format with a name. Without a name, it returns the first of the offered
// formats that the Accept header lists, or else the first offered format.
func chooseFormat(name string, h http.Header, offered ...encode.Format) (encode.Format, error) {
	if name != "" {
		if f := encode.Format(strings.ToLower(name)); slices.Contains(offered, f) {
			return f, nil
		}
		names := make([]string, len(offered))
		for i, f := range offered {
			names[i] = string(f)
		}
		return "", fmt.Errorf("%w: unknown format %.20q; use one of %s", device.ErrArgument, name, strings.Join(names, ", "))
	}
	for item := range strings.SplitSeq(h.Get("Accept"), ",") {
		accepted, _, _ := mime.ParseMediaType(item) // an invalid item matches no format
		for _, f := range offered {
			if own, _, _ := strings.Cut(contentType(f), ";"); own == accepted {
				return f, nil
			}
		}
	}
	return offered[0], nil
}
