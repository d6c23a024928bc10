package signin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/textfile"
)

const (
	tokenTimeout = 10 * time.Second
	maxToken     = 256 << 10 // bytes of a token or of the answer it comes in
)

// tokenSource returns the OAUTHBEARER token for each connection. A token that was fetched is
// used by all clients for most of its lifetime: a node opens dozens of connections when it
// starts.
type tokenSource struct {
	sasl   SASL
	client *http.Client
	now    func() time.Time

	mu        sync.Mutex // guards the following; held while a token is fetched
	token     string
	refreshAt time.Time // when another is fetched
}

func newTokenSource(s SASL) *tokenSource {
	return &tokenSource{sasl: s, client: cmp.Or(s.TokenClient, &http.Client{Timeout: tokenTimeout}), now: time.Now}
}

func (t *tokenSource) auth(ctx context.Context) (oauth.Auth, error) {
	token, err := t.get(ctx)
	return oauth.Auth{Token: token, Extensions: t.sasl.Extensions}, err
}

func (t *tokenSource) get(ctx context.Context) (string, error) {
	if t.sasl.TokenURL == "" {
		return t.sasl.givenToken()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.now().Before(t.refreshAt) {
		return t.token, nil
	}
	token, life, err := t.fetch(ctx)
	if err != nil {
		return "", err
	}
	// As Kafka's own clients do, so that brokers never see one that is about to end.
	t.token, t.refreshAt = token, t.now().Add(life*8/10)
	return token, nil
}

// givenToken returns the token of the configuration or of its file.
func (s SASL) givenToken() (string, error) {
	if s.TokenFile == "" {
		return s.Token, nil
	}
	b, err := readSecret(s.TokenFile)
	if err != nil {
		return "", &Error{fmt.Errorf("log.sasl.token_file: %w; specify a file that contains the token", err)}
	}
	token := strings.TrimSpace(string(b))
	if token == "" || strings.ContainsAny(token, "\x00\x01\r\n") {
		return "", &Error{fmt.Errorf("log.sasl.token_file: %s does not contain a token; write the token on a single line", s.TokenFile)}
	}
	return token, nil
}

// fetch asks for a token. What the other side refuses is an Error, and what may
// pass is not.
func (t *tokenSource) fetch(ctx context.Context) (token string, life time.Duration, err error) {
	form := url.Values{"grant_type": {"client_credentials"}}
	if t.sasl.Scope != "" {
		form.Set("scope", t.sasl.Scope)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, t.sasl.TokenURL, strings.NewReader(form.Encode()))
	if err != nil {
		return "", 0, &Error{fmt.Errorf("cannot create the OAuth token request for log.sasl.token_url: %w", err)}
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Accept", "application/json")
	req.SetBasicAuth(url.QueryEscape(t.sasl.User), url.QueryEscape(t.sasl.Password))
	resp, err := t.client.Do(req)
	if err != nil {
		return "", 0, fmt.Errorf("cannot get an OAuth token from log.sasl.token_url: %w", redact.Error(err, t.sasl.Password))
	}
	status := redact.Text(resp.Status, t.sasl.Password)
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxToken))
	if err != nil {
		return "", 0, fmt.Errorf("cannot read the response of log.sasl.token_url %s: %w", t.sasl.TokenURL, err)
	}
	if resp.StatusCode >= 500 || resp.StatusCode == http.StatusTooManyRequests {
		return "", 0, fmt.Errorf("log.sasl.token_url %s returned %s", t.sasl.TokenURL, status)
	}
	token, life, err = parseToken(body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return "", 0, &Error{fmt.Errorf("log.sasl.token_url %s returned %s (%w); check the URL, log.sasl.user and the client secret", t.sasl.TokenURL, status, redact.Error(err, t.sasl.Password))}
	}
	return token, life, nil
}

// parseToken reads the answer to a request for a token (RFC 6749, sections 5.1 and
// 5.2). A token without a life is asked for again each time.
func parseToken(body []byte) (token string, life time.Duration, err error) {
	var answer struct {
		Token   string      `json:"access_token"`
		Expires json.Number `json:"expires_in"`
		Error   string      `json:"error"`
	}
	switch err := json.Unmarshal(body, &answer); {
	case err != nil:
		return "", 0, errors.New("the response is not a JSON OAuth token response")
	case answer.Error != "":
		return "", 0, fmt.Errorf("%.80q", answer.Error)
	case answer.Token == "" || strings.ContainsAny(answer.Token, "\x00\x01\r\n"):
		return "", 0, errors.New("the response has no valid access_token")
	}
	const longest = 24 * time.Hour
	seconds, err := answer.Expires.Float64()
	if err != nil || !(seconds > 0) {
		return answer.Token, 0, nil
	}
	return answer.Token, time.Duration(min(seconds, longest.Seconds()) * float64(time.Second)), nil
}

// readSecret reads a small text that people or tools saved.
func readSecret(name string) ([]byte, error) {
	b, err := textfile.SecretText(name, nil)
	if err == nil && len(b) > maxToken {
		err = fmt.Errorf("%s is larger than %d bytes", name, maxToken)
	}
	return b, err
}
