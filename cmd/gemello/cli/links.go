package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/printable"
)

// Links returns the rows "origin", "reads" and "used by" for a show command, as labels and values. It leaves out
// empty rows, and has none for a limited user or an unknown resource.
func (c *AdminClient) Links(ctx context.Context, ref resource.Ref) (rows [][2]string) {
	var d resourceapi.Detail
	err := c.Call(ctx, http.MethodGet, "/resources/"+string(ref.Kind)+"/"+url.PathEscape(ref.Name), nil, nil, nil, &d)
	if status := client.StatusOf(err); status == http.StatusNotFound || status == http.StatusForbidden {
		return nil
	} else if err != nil {
		return [][2]string{{"used by", "unknown: " + err.Error()}}
	}
	var origin, reads, usedBy titles
	if d.Origin.Configured {
		origin.add("a node's configuration file", "")
	}
	if d.Origin.Edited {
		origin.add("folder "+d.Origin.Folder, "edited since")
	} else if d.Origin.Folder != "" {
		origin.add("folder "+d.Origin.Folder, "")
	}
	for _, read := range d.Reads {
		reads.add(strings.TrimPrefix(resource.Link{Ref: read.Ref}.Target(), "the "), read.Field)
	}
	for _, provider := range d.Providers {
		reads.add(provider.Title(), "")
	}
	for _, use := range d.UsedBy {
		if !use.Writes { // topic show has a row for its writers
			usedBy.add(use.By.Title(), use.Part)
		}
	}
	rows = [][2]string{{"origin", origin.String()}, {"reads", reads.String()}, {"used by", usedBy.String()}}
	return slices.DeleteFunc(rows, func(row [2]string) bool { return row[1] == "" })
}

// titles is a list such as "devices (temperature, door), sink mail".
type titles []title

type title struct {
	name    string
	details []string
}

func (t *titles) add(name, detail string) {
	i := slices.IndexFunc(*t, func(other title) bool { return other.name == name })
	if i < 0 {
		i = len(*t)
		*t = append(*t, title{name: name})
	}
	if item := &(*t)[i]; detail != "" && !slices.Contains(item.details, detail) {
		item.details = append(item.details, detail)
	}
}

func (t titles) String() string {
	parts := make([]string, len(t))
	for i, item := range t {
		parts[i] = item.name
		if len(item.details) > 0 {
			parts[i] += fmt.Sprintf(" (%s)", strings.Join(item.details, ", "))
		}
	}
	return printable.Text(strings.Join(parts, ", "))
}
