package children

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/uplink"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/https"
)

// pollTimeout limits a request for commands. It is longer than hubWait, because a command that the
// hub has locked for an abandoned request waits until the lock expires.
const pollTimeout = 10 * time.Second

var errUpload = fmt.Errorf("%w: an edge gateway does not take files; connect the device to the hub to upload a file", https.ErrNoEndpoint)

// Admit implements https.Hub.
func (h *Hub) Admit(ctx context.Context, c ingest.Credentials) (https.Device, error) {
	wait, cancel := context.WithTimeout(ctx, hubWait)
	defer cancel()
	d, err := h.admit(ctx, wait, c, true)
	if err != nil {
		return nil, err
	}
	return poller{d, h, "/devices/" + url.PathEscape(c.DeviceID) + "/messages/deviceBound"}, nil
}

// poller is a child for the time of one HTTPS request. Its telemetry goes to the node, and its
// requests for commands go to the hub.
type poller struct {
	https.Device
	hub   *Hub
	queue string // the path of the child's commands
}

func (poller) BeginUpload(context.Context, string) (https.Upload, error) {
	return https.Upload{}, errUpload
}

func (poller) EndUpload(context.Context, https.UploadEnd) error { return errUpload }

// Receive finds no command while the hub is unreachable.
func (p poller) Receive(ctx context.Context) (*device.Delivery, error) {
	header, body, err := p.ask(ctx, http.MethodGet, p.queue+"?"+https.BagParameter)
	if errors.Is(err, device.ErrUnavailable) {
		return nil, nil
	}
	if err != nil || header.Get("ETag") == "" {
		return nil, err
	}
	d := &device.Delivery{}
	d.Lock, d.Bag, d.Body = strings.Trim(header.Get("ETag"), `"`), header.Get(https.BagHeader), body
	// These only inform the device, so a value that cannot be read stays zero.
	d.Expires, _ = time.Parse(time.RFC3339Nano, header.Get("iothub-expiry"))
	d.Enqueued, _ = time.Parse(time.RFC3339Nano, header.Get("iothub-enqueuedtime"))
	d.Sequence, _ = strconv.ParseInt(header.Get("iothub-sequencenumber"), 10, 64)
	d.Deliveries, _ = strconv.Atoi(header.Get("iothub-deliverycount"))
	return d, nil
}

func (p poller) Settle(ctx context.Context, lock string, o device.Outcome) error {
	if strings.Trim(lock, ".") == "" {
		return device.ErrLockLost // a proxy might resolve such a segment to another path
	}
	method, path := http.MethodDelete, p.queue+"/"+url.PathEscape(lock)
	switch o {
	case device.OutcomeAbandon:
		method, path = http.MethodPost, path+"/abandon"
	case device.OutcomeReject:
		path += "?reject"
	}
	_, _, err := p.ask(ctx, method, path)
	return err
}

// ask sends a request for the child to the hub, and returns the response if it is a success.
func (p poller) ask(ctx context.Context, method, path string) (http.Header, []byte, error) {
	if !p.hub.online() {
		return nil, nil, uplink.ErrOffline
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	done, err := p.hub.polls.Take(ctx, p.queue)
	if err != nil {
		return nil, nil, fmt.Errorf("this edge gateway is still waiting for its hub to answer the device's earlier requests; try again later%.0w", device.ErrUnavailable)
	}
	defer done()
	response, err := p.hub.o.Uplink.Do(ctx, method, path, nil)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, ingest.MaxMessage))
	switch status := response.StatusCode; {
	case err != nil:
		return nil, nil, fmt.Errorf("this edge gateway forwarded the request to its hub, but the hub's response is incomplete; try again%.0w", device.ErrUnavailable)
	case status == http.StatusOK || status == http.StatusNoContent:
		return response.Header, body, nil
	case status == http.StatusPreconditionFailed:
		return nil, nil, device.ErrLockLost
	case status == http.StatusBadRequest:
		return nil, nil, fmt.Errorf("this edge gateway forwarded the request to its hub, but the hub refused the request as invalid%.0w", ingest.ErrInvalid)
	case status == http.StatusUnauthorized:
		return nil, nil, fmt.Errorf("%w: the hub does not accept the device as a child of this gateway; set the gateway as the device's parent on the hub", ingest.ErrUnauthorized)
	case status == http.StatusTooManyRequests:
		seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
		return nil, nil, &ingest.Throttled{Wait: time.Duration(max(seconds, 1)) * time.Second}
	}
	return nil, nil, fmt.Errorf("this edge gateway forwarded the request to its hub, but the hub responded with %s; try again later%.0w", response.Status, device.ErrUnavailable)
}
