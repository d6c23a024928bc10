package uplink

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/gemello/gemello/ingest"
)

// maxHawkbitResponse limits a response that is not an image. Such a response has about 1 KiB.
const maxHawkbitResponse = 64 << 10

// Hawkbit sends a child's request to hawkBit's device API on the hub, and returns the body of a
// successful response.
func (c *Client) Hawkbit(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	if c.Current() == nil {
		return nil, ErrOffline
	}
	response, err := c.Do(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, hawkbitError(response)
	}
	return io.ReadAll(io.LimitReader(response.Body, maxHawkbitResponse))
}

// Image returns the update image at a child's download path, from an offset to its end.
func (c *Client) Image(ctx context.Context, path string, offset int64) (io.ReadCloser, error) {
	response, err := c.doOnce(ctx, c.downloads, http.MethodGet, path, http.Header{"Range": {fmt.Sprintf("bytes=%d-", offset)}}, nil)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusPartialContent || response.StatusCode == http.StatusOK && offset == 0 {
		return response.Body, nil
	}
	defer response.Body.Close()
	return nil, hawkbitError(response)
}

func hawkbitError(response *http.Response) error {
	if response.StatusCode == http.StatusUnauthorized {
		return fmt.Errorf("%w: the hub does not let this gateway fetch the device's updates; check the device's parent, and upgrade the hub if it is older than the gateway", ingest.ErrUnauthorized)
	}
	return fromStatus(response.StatusCode, errorText(errorBody(response)))
}
