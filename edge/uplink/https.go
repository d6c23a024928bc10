package uplink

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/edgewire"
	"github.com/gemello/gemello/internal/redact"
)

// stallTimeout is how long the body of a response may deliver no data.
const stallTimeout = time.Minute

// Do sends an HTTPS request with the gateway's token to the hub. path is escaped and may have a
// query; Do adds the api-version. The caller closes the body of the response, whatever its status.
//
// Besides the routes for edge devices, the token is valid for receiving and settling a child's
// cloud-to-device messages below /devices/{child}/messages/deviceBound, and for a child's updates.
func (c *Client) Do(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	before, _ := c.clock.now()
	response, err := c.doOnce(ctx, c.requests, method, path, nil, body)
	if after, _ := c.clock.now(); err == nil && response.StatusCode == http.StatusUnauthorized && after.Sub(before) > c.o.TokenLifetime {
		// The token had expired by the hub's time, which this response has just revealed.
		response.Body.Close()
		return c.doOnce(ctx, c.requests, method, path, nil, body)
	}
	return response, err
}

func (c *Client) doOnce(ctx context.Context, client *http.Client, method, path string, header http.Header, body []byte) (*http.Response, error) {
	separator := "?"
	if strings.Contains(path, "?") {
		separator = "&"
	}
	ctx, cancel := context.WithCancel(ctx)
	if conn := c.Current(); conn != nil {
		// The AMQP connection has heartbeats, so it is the first to notice that the link is gone.
		unwatch, end := context.AfterFunc(conn.ctx, cancel), cancel
		cancel = func() { unwatch(); end() }
	}
	r, err := http.NewRequestWithContext(ctx, method, c.origin+path+separator+"api-version="+edgewire.APIVersion, bytes.NewReader(body))
	if err != nil {
		cancel()
		return nil, err
	}
	maps.Copy(r.Header, header)
	r.Header.Set("Authorization", c.token())
	r.Header.Set("User-Agent", "gemello-edge")
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	response, err := client.Do(r)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("%w (%s)", ErrOffline, redact.Text(withoutURL(err).Error(), redact.Signature(r.Header.Get("Authorization"))))
	}
	c.clock.learn(response)
	response.Body = &watchedBody{response.Body, cancel}
	return response, nil
}

// watchedBody cancels its request when a read stalls. A limit for the whole body would fail large
// files on a slow link.
type watchedBody struct {
	io.ReadCloser
	cancel func()
}

func (b *watchedBody) Read(p []byte) (int, error) {
	defer time.AfterFunc(stallTimeout, b.cancel).Stop()
	return b.ReadCloser.Read(p)
}

func (b *watchedBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}

// call sends a request, and returns the body of a response with status 200.
func (c *Client) call(ctx context.Context, method, path string, request any) (io.ReadCloser, error) {
	var body []byte
	if request != nil {
		var err error
		if body, err = json.Marshal(request); err != nil {
			return nil, err
		}
	}
	response, err := c.Do(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	defer response.Body.Close()
	text := errorBody(response)
	switch code := response.Header.Get("iothub-errorcode"); {
	case code == edgewire.NotEdgeCode:
		return nil, &hubError{ErrNotEdge, errorText(text)}
	case response.StatusCode == http.StatusNotFound && code != "DeviceNotFound" && code != "FileNotFound":
		// The response of a load balancer or an old node must not look as if a child was deleted.
		return nil, &hubError{device.ErrUnavailable, errOldHub.Error() + ": " + response.Status}
	}
	return nil, fromStatus(response.StatusCode, errorText(text))
}

// File returns the content of a deployment's file, given its SHA-256 in hex. The caller verifies the
// digest. If the hub has no such file, the error wraps ingest.ErrNotFound.
func (c *Client) File(ctx context.Context, sha256 string) (io.ReadCloser, error) {
	body, err := c.call(ctx, http.MethodGet, address(device.Ref{Device: c.DeviceID()}, edgewire.FilesRoute+"/"+url.PathEscape(sha256)), nil)
	if err != nil {
		return nil, fmt.Errorf("cannot download file %.64s: %w", sha256, err)
	}
	return body, nil
}

// errorBody returns the start of an error response without the gateway's token, because the error page
// of a proxy may repeat the request's headers.
func errorBody(response *http.Response) []byte {
	text, _ := io.ReadAll(io.LimitReader(response.Body, 4<<10)) // the status is enough if the text is cut off
	return []byte(redact.Text(string(text), redact.Signature(response.Request.Header.Get("Authorization"))))
}

// errorText returns the message in the JSON body of an error response.
func errorText(body []byte) string {
	var e struct{ Message string }
	if json.Unmarshal(body, &e) != nil || e.Message == "" {
		return fmt.Sprintf("%.200q", body)
	}
	if _, text, ok := strings.Cut(e.Message, ";"); ok && strings.HasPrefix(e.Message, "ErrorCode:") {
		return text
	}
	return e.Message
}

// withoutURL removes the method and the URL from an error of the HTTP client.
func withoutURL(err error) error {
	var e *url.Error
	if errors.As(err, &e) {
		return e.Err
	}
	return err
}
