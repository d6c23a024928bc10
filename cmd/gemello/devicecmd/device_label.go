package devicecmd

import (
	"context"
	"net/http"
	"net/url"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

// deviceLabel returns the tag "label" of a device if that tag is a string. The label is only an aid, so
// a twin that cannot be read gives empty text.
func deviceLabel(ctx context.Context, c *cli.AdminClient, id string) string {
	// A struct would also match the tag "Label".
	var twin struct{ Tags map[string]any }
	if err := c.Call(ctx, http.MethodGet, "/twins/"+url.PathEscape(id), nil, nil, nil, &twin); err != nil {
		return ""
	}
	label, _ := twin.Tags["label"].(string)
	return label
}
