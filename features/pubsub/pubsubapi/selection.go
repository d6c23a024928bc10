package pubsubapi

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/users"
)

const (
	defaultMessages = 1000
	// MaxMessages is the most topics or messages that one request returns.
	MaxMessages = 10_000
)

// selection is what one request wants to see of the messages, and what its user may see.
type selection struct {
	filter       string // "" selects all topics, including those that begin with $
	limit        int
	payloadBytes int
	now          time.Time
	grant        router.Grant // nil if the user may read all topics
	// anonymous hides the publishers from a user who may not see the hub's devices.
	anonymous bool
}

// selectMessages reads the parameters that topics and messages share. The caller must call release.
func (h *handlers) selectMessages(ctx context.Context, c *rest.Call) (*selection, error) {
	q := c.R.URL.Query()
	s := &selection{filter: q.Get("filter"), now: h.Now(), anonymous: !c.User.MayInGroup(users.ReadHub)}
	if s.filter != "" {
		if err := mqtttopic.CheckFilter(s.filter); err != nil {
			return nil, invalidf("filter: %w", err)
		}
	}
	payloadBytes, err := number(q, "payloadBytes", bus.MaxMessage)
	if err != nil {
		return nil, err
	}
	s.payloadBytes = int(min(payloadBytes, bus.MaxMessage))
	if s.limit, err = rest.PageSize(q.Get("limit"), defaultMessages, MaxMessages); err != nil {
		return nil, err
	}
	if c.User.May(users.Operate) { // this includes the holder of the admin token, who has no account
		return s, nil
	}
	if s.grant, err = h.Rights.ForRequest(ctx, c.User); err != nil {
		return nil, unavailable(err)
	}
	return s, nil
}

func (s *selection) release() {
	if s.grant != nil {
		s.grant.Release()
	}
}

func (s *selection) takes(m *bus.Message) bool {
	_, alive := m.Remaining(s.now)
	return alive && (s.filter == "" || mqtttopic.Match(s.filter, m.Topic)) && (s.grant == nil || s.grant.MayRead(m))
}

func principalOf(c *rest.Call) bus.Principal {
	return bus.Principal{Kind: bus.User, Name: c.User.Name}
}

// number returns the value of a parameter, or otherwise if the parameter is absent or empty.
func number(q url.Values, name string, otherwise int64) (int64, error) {
	text := q.Get(name)
	if text == "" {
		return otherwise, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0, invalidf("the parameter '%s' must be a whole number that is not negative, not %.20q", name, text)
	}
	return n, nil
}

func isTrue(q url.Values, name string) (bool, error) {
	text := q.Get(name)
	if text != "" && text != "true" && text != "false" {
		return false, invalidf("the parameter '%s' must be true or false, not %.20q", name, text)
	}
	return text == "true", nil
}
