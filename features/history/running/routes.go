package running

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/users"
)

// List is the response of GET /api/v1/sql/queries, and a node's answer to another node.
type List struct {
	Queries []Query `json:"queries"`
	// Omitted counts the waiting queries that the list has no room for.
	Omitted      int      `json:"omitted,omitempty"`
	MissingNodes []string `json:"missingNodes,omitempty"`
}

// Routes returns the routes that list and cancel queries.
func (r *Registry) Routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodGet, Path: "sql/queries", Name: "list_sql_queries", Right: users.Administer, Handle: r.list},
		{Method: http.MethodDelete, Path: "sql/queries/{id}", Name: "cancel_sql_query", Right: users.Administer, Handle: r.cancel},
	}
}

func (r *Registry) list(ctx context.Context, c *rest.Call) error {
	list := r.own()
	r.askOthers(ctx, listCall, request{List: true}, &list)
	sortQueries(list.Queries)
	return c.Reply(http.StatusOK, rest.Marshal(list))
}

// cancel audits afterwards, unlike other changes. An admin must be able to stop a query while the log
// takes no writes, for example because the query's temporary files have filled the disk.
func (r *Registry) cancel(ctx context.Context, c *rest.Call) error {
	id := c.Path[4]
	found := r.cancelOwn(id)
	if len(found.Queries) == 0 && len(id) == idLength {
		r.askOthers(ctx, cancelCall, request{Cancel: id}, &found)
	}
	switch {
	case len(found.Queries) == 0 && len(found.MissingNodes) > 0:
		return fmt.Errorf("cannot find the query %q, because these nodes did not respond: %s; try again%.0w",
			id, strings.Join(found.MissingNodes, ", "), device.ErrUnavailable)
	case len(found.Queries) == 0:
		return fmt.Errorf("no query has the ID %.40q, so it may have ended; run gemello sql list to see the current queries%.0w", id, device.ErrNoObject)
	}
	q := found.Queries[0]
	object := fmt.Sprintf("sql/queries/%s user=%s node=%s origin=%s", q.ID, q.User, q.Node, q.Origin)
	if err := r.o.Audit(ctx, device.SettingChange{Setting: "sql-queries", Action: "cancel", Object: object, Audit: c.Audit}); err != nil {
		return fmt.Errorf("the query %s was canceled, but the audit trail may not show that: %w%.0w", id, err, device.ErrUnavailable)
	}
	return c.Reply(http.StatusOK, rest.Marshal(q))
}

// These calls list the queries of another node, and cancel one of them.
var (
	listCall   = nodecall.Call[request, List]{Prefix: `{"listSqlQueries":true`, Plain: true}
	cancelCall = nodecall.Call[request, List]{Prefix: `{"cancelSqlQuery":`, Plain: true}
)

// request has one field for each call.
type request struct {
	List   bool   `json:"listSqlQueries,omitempty"`
	Cancel string `json:"cancelSqlQuery,omitempty"`
}

// askOthers adds the answers of all other nodes to a list.
func (r *Registry) askOthers(ctx context.Context, call nodecall.Call[request, List], ask request, to *List) {
	others, silent, _ := call.AskAll(ctx, r.o.Peers, ask) // an unreadable answer adds nothing

	to.MissingNodes = silent
	for _, other := range others {
		to.Queries = append(to.Queries, other.Queries...)
		to.Omitted += other.Omitted
	}
}

// Calls returns the handlers for the requests of other nodes.
func (r *Registry) Calls() nodecall.Router {
	return nodecall.Router{
		listCall.Handle(func(request) (List, error) { return r.own(), nil }),
		cancelCall.Handle(func(ask request) (List, error) { return r.cancelOwn(ask.Cancel), nil }),
	}
}
