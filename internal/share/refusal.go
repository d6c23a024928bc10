package share

import (
	"fmt"
	"strconv"
)

// Refusal is the error for a request that a [Pool] did not grant. Its text names the limit and
// the caller's own use. It never names other holders, because the caller may be a stranger.
type Refusal struct {
	Pool   Options
	Holder Holder
	Held   int64 // the places that the holder had
	Asked  int64 // the further places that the holder asked for

	cause error // why a wait ended, or nil
}

func (r *Refusal) Error() string {
	limit := fmt.Sprintf("limit of %d %s", r.Pool.Size, r.Pool.What)
	held := strconv.FormatInt(r.Held, 10)
	if r.Pool.Bytes {
		limit = fmt.Sprintf("limit of %s for %s", formatBytes(r.Pool.Size), r.Pool.What)
		held = formatBytes(r.Held)
	}
	if r.Held == 0 {
		return fmt.Sprintf("the node's %s (%s) leaves no room for this request; try again later", limit, r.Pool.Name)
	}
	return fmt.Sprintf("%s already uses %s, which is its share of the node's %s (%s); end some of its requests, or try again later",
		r.Holder, held, limit, r.Pool.Name)
}

// Unwrap returns the error of the context if [Pool.Wait] gave up, and otherwise nil.
func (r *Refusal) Unwrap() error { return r.cause }

// formatBytes rounds a size down to a unit that people can read.
func formatBytes(n int64) string {
	switch {
	case n >= 10<<20 || n >= 1<<20 && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<10:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d bytes", n)
}
