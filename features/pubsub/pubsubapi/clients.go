package pubsubapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/users"
)

const (
	defaultClients = 100
	// MaxClients is the most clients that one request returns.
	MaxClients = 1000
)

// The values of the parameter state.
const (
	connected = "connected"
	offline   = "offline"
)

// Clients is the response to GET mqtt/clients.
type Clients struct {
	Clients      []Client `json:"clients"`
	Total        int      `json:"total"`
	Next         string   `json:"next,omitempty"`
	MissingNodes []string `json:"missingNodes,omitempty"`
}

// clientQuery selects a page of clients. Nodes also send it to each other.
type clientQuery struct {
	Search string        `json:"search"`
	Who    bus.Principal `json:"who"`   // zero for all
	After  string        `json:"after"` // a sortKey
	Limit  int           `json:"limit"`
	Group  *groupQuery   `json:"group,omitempty"` // nil for all clients
}

// These calls ask another node for its connected clients.
var (
	clientsCall      = nodecall.Call[reportRequest, report]{Prefix: `{"mqttClients":{`, Plain: true}
	groupClientsCall = nodecall.Call[reportRequest, report]{Prefix: `{"mqttGroupClients":{`, Plain: true}
)

// reportRequest has one field for each call.
type reportRequest struct {
	Query *clientQuery `json:"mqttClients,omitempty"`
	// GroupQuery replaces Query if the query has a group, which an earlier build would ignore.
	GroupQuery *clientQuery `json:"mqttGroupClients,omitempty"`
}

// report has the first connected clients of one node that match a query.
type report struct {
	Process string   `json:"process"`
	Clients []Client `json:"clients"`
	Total   int      `json:"total"`
	More    bool     `json:"more"`
}

// Calls returns the handlers for other nodes' requests for this node's clients.
func Calls(o Options) nodecall.Router {
	return nodecall.Router{clientsCall.Handle(o.answer), groupClientsCall.Handle(o.answer)}
}

func (o *Options) answer(in reportRequest) (out report, err error) {
	r, err := o.router()
	if err != nil {
		return report{}, err
	}

	ctx, cancel := context.WithTimeout(context.Background(), reportTimeout)
	defer cancel()

	q := cmp.Or(in.Query, in.GroupQuery)
	err = o.withMembers(ctx, q, func() error {
		out = o.report(r, q)
		return nil
	})
	return out, err
}

func (o *Options) report(r *router.Router, q *clientQuery) report {
	first := q.firstClients()
	out := report{Process: r.Process()}
	for _, c := range r.Clients() {
		if !q.matches(c.Key, slices.Values(c.Subscriptions)) {
			continue
		}
		if out.Total++; q.wants(first, c.Key) {
			first.add(ofConnection(&c, o.Node))
		}
	}
	out.Clients, out.More = first.page(Client.cost)
	return out
}

func (h *handlers) listClients(ctx context.Context, c *rest.Call, r *router.Router) error {
	q, wanted, err := parseClientQuery(c.R.URL.Query())
	if err != nil {
		return err
	}
	place, err := h.admit(ctx)
	if err != nil {
		return err
	}
	defer place.Release()
	var out Clients
	q.limitTo(c)
	err = h.withMembers(ctx, q, func() (err error) {
		out, err = h.findClients(ctx, r, q, wanted)
		return err
	})
	if err != nil {
		return err
	}
	if c.Group != nil {
		hideBacklogs(out.Clients)
	}
	return reply(c, out)
}

// findClients merges what each node says about its connections with the sessions of the replicated
// state. The state has the offline clients, and the outlines of the clients of nodes that do not answer.
func (h *handlers) findClients(ctx context.Context, r *router.Router, q *clientQuery, wanted string) (out Clients, err error) {
	var reports []report
	if wanted != offline {
		if reports, out.MissingNodes, err = h.collect(ctx, r, q); err != nil {
			return out, err
		}
	}
	reported := map[string]bool{}
	for _, node := range reports {
		reported[node.Process] = true
	}
	first := q.firstClients()
	r.View(func(all *state.State) {
		for s := range all.Sessions() {
			listed := wanted != connected && s.Persistent()
			if s.Connected() {
				listed = wanted != offline && !reported[s.Process]
			}
			if !listed || q.Group.hides(s) || !q.matches(s.Key, filtersOf(s)) {
				continue
			}
			if out.Total++; q.wants(first, s.Key) {
				first.add(ofSession(s))
			}
		}
	})
	for _, node := range reports {
		out.Total += node.Total
		for _, client := range node.Clients {
			first.add(client)
		}
		if node.More {
			first.endAfter(node.Clients[len(node.Clients)-1].sortKey())
		}
	}
	page, more := first.page(Client.cost)
	if out.Clients = append([]Client{}, page...); more {
		out.Next = base64.RawURLEncoding.EncodeToString([]byte(page[len(page)-1].sortKey()))
	}
	return out, nil
}

// collect returns the reports of all nodes, and the names of the nodes that sent none.
func (h *handlers) collect(ctx context.Context, r *router.Router, q *clientQuery) (reports []report, missing []string, err error) {
	call, request := clientsCall, reportRequest{Query: q}
	if q.Group != nil {
		call, request = groupClientsCall, reportRequest{GroupQuery: q}
	}

	var others []report
	var asking sync.WaitGroup
	asking.Go(func() { others, missing, err = call.AskAll(ctx, h.Peers, request) })
	reports = []report{h.report(r, q)}
	asking.Wait()

	if err != nil {
		return nil, nil, unavailable(fmt.Errorf("cannot decode another node's list of MQTT clients; check that all nodes run the same version: %w", err))
	}
	return append(reports, others...), missing, nil
}

// parseClientQuery returns the query of a request, and the state of the clients that it wants, or "".
func parseClientQuery(values url.Values) (q *clientQuery, wanted string, err error) {
	q, wanted = &clientQuery{Search: values.Get("search")}, values.Get("state")
	after, err := base64.RawURLEncoding.DecodeString(values.Get("after"))
	switch {
	case err != nil:
		return nil, "", invalidf("the parameter 'after' must be the 'next' of the previous page")
	case wanted != "" && wanted != connected && wanted != offline:
		return nil, "", invalidf("the parameter 'state' must be connected or offline, not %.20q", wanted)
	case len(q.Search) > mqtttopic.MaxLength:
		return nil, "", invalidf("the parameter 'search' has %d bytes, and the limit is %d", len(q.Search), mqtttopic.MaxLength)
	}
	q.After = string(after)
	if q.Who, err = ownerOf(values); err != nil {
		return nil, "", err
	}
	q.Limit, err = rest.PageSize(values.Get("limit"), defaultClients, MaxClients)
	return q, wanted, err
}

// ownerOf returns the device, user or shared login that a request names, or the zero Principal.
func ownerOf(values url.Values) (who bus.Principal, _ error) {
	for _, kind := range []bus.Kind{bus.Device, bus.User, bus.Login} {
		name := values.Get(kind.String())
		if name != "" && who.Name != "" {
			return who, invalidf("the request names both a %s and a %s; give only one of them", who.Kind, kind)
		}
		if name != "" {
			who = bus.Principal{Kind: kind, Name: name}
		}
	}
	return who, nil
}

func (h *handlers) deleteClient(ctx context.Context, c *rest.Call, r *router.Router) error {
	values := c.R.URL.Query()
	who, err := ownerOf(values)
	if err != nil {
		return err
	}
	key := state.KeyOf(who, values.Get("clientId"))
	switch {
	case who.Name == "" || (who.Kind == bus.Device) != (key.ClientID == ""):
		return invalidf("the request must have either the parameter 'device', or 'user' and 'clientId', or 'login' and 'clientId'")
	case who.Kind != bus.Device && who != principalOf(c) && !c.User.May(users.Administer):
		return fmt.Errorf("%w: only an admin can delete the session of another user or of a shared login", rest.ErrForbidden)
	}
	if err := h.permitClient(ctx, c, key); err != nil {
		return err
	}
	if err := h.findSession(ctx, r, key); err != nil {
		return err
	}
	object := strings.TrimSuffix("clients/"+who.Kind.String()+"/"+who.Name+"/"+key.ClientID, "/")
	err = h.audited(ctx, c, "delete", object, func() error {
		if err := r.Drop(ctx, key); !errors.Is(err, ingest.ErrNotFound) { // Drop also ends a session that is not stored
			return err
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

// findSession returns an error if a client is known to have no session.
func (h *handlers) findSession(ctx context.Context, r *router.Router, key state.Key) error {
	if err := r.CatchUp(ctx); err != nil {
		return unavailable(err)
	}
	found := false
	r.View(func(s *state.State) { found = s.Session(key) != nil })
	if !found && key.Kind == bus.Device { // only its node knows a device with a clean session and no will
		reports, missing, err := h.collect(ctx, r, &clientQuery{Who: key.Who(), Limit: 1})
		if err != nil {
			return err
		}
		found = len(missing) > 0 || slices.ContainsFunc(reports, func(node report) bool { return node.Total > 0 })
	}
	if !found {
		return noSession(key)
	}
	return nil
}

func noSession(key state.Key) error {
	return fmt.Errorf(`%.200s has no such MQTT session; "gemello mqtt clients" lists the sessions%.0w`, key.Who(), device.ErrNoObject)
}
