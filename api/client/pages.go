package client

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"strconv"
)

// pageSize is how many objects one call asks for.
const pageSize = 500

// Pages selects objects from a list that the admin API returns page by page.
type Pages struct {
	Path   string
	Member string     // the member of a page that holds the objects
	Query  url.Values // parameters besides after and limit
	After  string     // the list begins after this ID
	Limit  int        // 0: no limit
}

// Each calls visit for each object in the list, in the order of the IDs. It stops at the first error.
func (c *Client) Each(ctx context.Context, p Pages, visit func(json.RawMessage) error) error {
	for seen := 0; ; {
		size := pageSize
		if p.Limit > 0 {
			size = min(size, p.Limit-seen)
		}
		q := url.Values{"limit": {strconv.Itoa(size)}}
		maps.Copy(q, p.Query)
		if p.After != "" {
			q.Set("after", p.After)
		}
		var page map[string]json.RawMessage
		if err := c.Call(ctx, "GET", p.Path, q, nil, nil, &page); err != nil {
			return err
		}
		var objects []json.RawMessage
		var next string
		for member, into := range map[string]any{p.Member: &objects, "next": &next} {
			if raw, ok := page[member]; ok {
				if err := json.Unmarshal(raw, into); err != nil {
					return fmt.Errorf("cannot decode %q in the response to GET %s: %w", member, p.Path, err)
				}
			}
		}
		for _, o := range objects {
			if err := visit(o); err != nil {
				return err
			}
		}
		seen += len(objects)
		if next == "" || next == p.After || p.Limit > 0 && seen >= p.Limit {
			return nil
		}
		p.After = next
	}
}
