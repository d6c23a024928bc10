package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// Ask posts a JSON body to a webhook whose response matters, and returns the status and, for a
// successful status, the body. A body of more than limit bytes is an error. As with Post, an error
// shows no more of the address than the host.
func (p *Poster) Ask(ctx context.Context, address string, body []byte, limit int) (status int, response []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return 0, nil, errors.New("cannot parse the webhook's URL")
	}
	req.Header.Set("Content-Type", "application/json; charset=utf-8")
	req.Header.Set("User-Agent", "gemello")
	resp, err := p.client.Do(req)
	if err != nil {
		return 0, nil, withoutSecrets(err, secretsOf(req.URL, ""))
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return resp.StatusCode, nil, nil
	}
	if response, err = io.ReadAll(io.LimitReader(resp.Body, int64(limit)+1)); err != nil {
		return 0, nil, withoutSecrets(err, secretsOf(req.URL, ""))
	}
	if len(response) > limit {
		return 0, nil, fmt.Errorf("the response is larger than %d bytes", limit)
	}
	return resp.StatusCode, response, nil
}
