package allocation

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/sinks/webhook"
)

const (
	defaultTimeout = 5 * time.Second
	maxResponse    = 512 << 10 // a payload and a twin at their limits, indented
	maxCalls       = 256       // in flight to one host
)

// custom asks the enrollment's webhook to choose among the candidates.
func (a *Allocator) custom(ctx context.Context, r *Request, candidates []enrollment.LinkedHub) (Choice, error) {
	address, err := a.o.Sealer.OpenWebhook(r.Enrollment)
	if err != nil {
		return Choice{}, err
	}
	if err := webhook.CheckURL(address, a.o.PrivateWebhooks); err != nil {
		return Choice{}, webhookFailure(enrollment.CodeWebhookFailed, "cannot be called: its %v", err)
	}
	request, err := a.encodeRequest(r, address, candidates)
	if err != nil {
		return Choice{}, err
	}
	response, err := a.ask(ctx, address, request)
	if err != nil {
		return Choice{}, err
	}
	host, c, err := decodeResponse(response)
	if err != nil {
		return Choice{}, err
	}
	c.Hub, c.Why = a.o.Links.Name(host), "custom: the webhook at "+webhook.Shown(address)+" chose this hub"
	switch {
	case host == "":
		return Choice{}, webhookFailure(enrollment.CodeWebhookNamedNoHub, "named no hub: iotHubHostName is missing from its response")
	case host != enrollment.OwnHub && contains(candidates, c.Hub):
		return c, nil
	case host != enrollment.OwnHub && contains(a.o.Links.List(), c.Hub):
		return Choice{}, webhookFailure(enrollment.CodeWebhookNamedNoHub, "named the hub %.255q, which is not among the enrollment's hubs", host)
	}
	return Choice{}, webhookFailure(enrollment.CodeWebhookNamedNoHub, "named the hub %.255q, which is not linked", host)
}

// ask calls a webhook and returns its response. A failure does not repeat the body of an error
// response, because the device sees the failure, and the body is meant for the webhook's owner.
func (a *Allocator) ask(ctx context.Context, address string, request []byte) ([]byte, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, webhookFailure(enrollment.CodeWebhookFailed, "has an invalid URL")
	}
	if !a.calls.begin(u.Host) {
		return nil, fmt.Errorf("%w: %d calls to the allocation webhook at %s are in flight", device.ErrBusy, maxCalls, u.Host)
	}
	defer a.calls.end(u.Host)
	limited, cancel := context.WithTimeout(ctx, a.o.Timeout)
	defer cancel()
	status, response, err := a.poster.Ask(limited, address, request, maxResponse)
	switch {
	case err != nil && ctx.Err() != nil: // the device has gone, or the node is stopping
		return nil, ctx.Err()
	case err != nil && limited.Err() != nil:
		return nil, webhookFailure(enrollment.CodeWebhookFailed, "at %s timed out: it did not respond within %v", u.Host, a.o.Timeout)
	case err != nil:
		return nil, webhookFailure(enrollment.CodeWebhookFailed, "at %s failed: %.300s", u.Host, err)
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return nil, webhookFailure(enrollment.CodeWebhookUnauthorized, "at %s denied access with status %d; check the key in its URL", u.Host, status)
	case status/100 != 2:
		return nil, webhookFailure(enrollment.CodeWebhookFailed, "at %s responded with status %d", u.Host, status)
	}
	return response, nil
}

func webhookFailure(code int, format string, args ...any) error {
	return &enrollment.Failure{Code: code, Message: "Custom allocation failed: the webhook " + fmt.Sprintf(format, args...)}
}

// callCounter limits the calls in flight for each host, so that a webhook which hangs does not keep
// the webhooks of other enrollments from being called.
type callCounter struct {
	mu    sync.Mutex
	hosts map[string]int
}

func (c *callCounter) begin(host string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hosts == nil {
		c.hosts = map[string]int{}
	}
	if c.hosts[host] == maxCalls {
		return false
	}
	c.hosts[host]++
	return true
}

func (c *callCounter) end(host string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hosts[host]--; c.hosts[host] == 0 {
		delete(c.hosts, host)
	}
}
