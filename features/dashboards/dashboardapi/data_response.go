package dashboardapi

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/hub/pastsql"
)

const (
	// A page asks again after at most maxRefresh, to notice a changed dashboard.
	minRefresh, maxRefresh = 100 * time.Millisecond, 10 * time.Second
	// dueMargin keeps a page whose timer fires a little early from asking twice.
	dueMargin = 20 * time.Millisecond
)

// dataResponse writes a DashboardData. It copies the encoded results, so a viewer costs no encoding. Names,
// IDs and versions contain nothing that JSON must escape.
type dataResponse struct {
	etag string
	pastsql.Range
	known []string
	tiles Tiles

	variables, panels []byte
	running           bool
	due               time.Time // of the first result to be due
}

func (r *dataResponse) addVariable(name string, value any, result results.Result) {
	b := fmt.Appendf(r.variables, `,{"name":"%s","value":%s`, name, rest.Marshal(value))
	r.variables = append(r.appendResult(b, "@"+name, result), '}')
}

func (r *dataResponse) addPanel(id string, result results.Result) {
	b := fmt.Appendf(r.panels, `,{"id":"%s"`, id)
	if result.Running {
		b = append(b, `,"running":true`...)
	}
	if result.Interval > 0 {
		b = fmt.Appendf(b, `,"everyMs":%d`, result.Interval.Milliseconds())
	}
	r.panels = append(r.appendResult(b, "."+id, result), '}')
}

// appendResult appends the members version and result. The version ends with the owner of the result, or
// a client that has the same result for another panel would not get it for this one.
func (r *dataResponse) appendResult(b []byte, owner string, result results.Result) []byte {
	r.running = r.running || result.Running
	if result.Version == "" {
		return b
	}
	if !result.Due.IsZero() && (r.due.IsZero() || result.Due.Before(r.due)) {
		r.due = result.Due
	}
	version := result.Version + owner
	b = fmt.Appendf(b, `,"version":"%s"`, version)
	if slices.Contains(r.known, version) {
		return b
	}
	return append(append(b, `,"result":`...), result.JSON...)
}

func (r *dataResponse) encode(now time.Time) []byte {
	refresh := maxRefresh
	switch {
	case r.running:
		refresh = 0
	case !r.due.IsZero():
		refresh = min(max(r.due.Sub(now)+dueMargin, minRefresh), maxRefresh)
	}
	b := make([]byte, 0, 200+len(r.variables)+len(r.panels))
	b = fmt.Appendf(b, `{"etag":%s,"from":"%s","to":"%s","refreshMs":%d,"variables":[`,
		rest.Marshal(r.etag), pastsql.AppendTime(nil, r.FromMillis()), pastsql.AppendTime(nil, r.ToMillis()), refresh.Milliseconds())
	b = append(appendItems(b, r.variables), `],"panels":[`...)
	b = append(appendItems(b, r.panels), ']')
	if r.tiles.URL != "" {
		b = fmt.Appendf(b, `,"tiles":%s`, rest.Marshal(r.tiles))
	}
	return append(b, '}')
}

// appendItems appends the items of a list without the comma before the first item.
func appendItems(b, items []byte) []byte { return append(b, items[min(len(items), 1):]...) }
