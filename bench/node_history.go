package bench

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// MergeHistory has the node copy all records to its history and merge the files, and waits until that
// is done. A benchmark calls it before it reads the node's CPU time, because the node would otherwise
// do that work minutes or hours later. It does nothing if the node keeps no history.
func (n *Node) MergeHistory(ctx context.Context) error {
	var history struct{ Enabled bool }
	err := n.Call(ctx, http.MethodGet, "/history", nil, &history)
	if err == nil && history.Enabled {
		err = n.Admin.Call(ctx, http.MethodPost, "/history/flush", url.Values{"merge": {"true"}}, nil, nil, nil)
	}
	if err != nil {
		return fmt.Errorf("cannot merge the node's history: %w", err)
	}
	return nil
}
