package eventlog_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
)

func file(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// letting lets in who comes with the token.
func letting(t *testing.T, token, extensions string) *hosted {
	h := newHosted(t)
	h.judge(func(mechanism string, message []byte) ([]byte, error) {
		if want := "n,,\x01auth=Bearer " + token + "\x01" + extensions + "\x01"; mechanism != "OAUTHBEARER" || string(message) != want {
			return nil, fmt.Errorf("%s with %q is not let in", mechanism, message)
		}
		return nil, nil
	})
	return h
}

func TestTokensComeFromTheConfigurationOrAFile(t *testing.T) {
	h := letting(t, "abc.def", "identityPoolId=pool-1\x01logicalCluster=lkc-1\x01")
	extensions := map[string]string{"logicalCluster": "lkc-1", "identityPoolId": "pool-1"}
	h.open(t, eventlog.Options{SASL: signin.SASL{Mechanism: "OAUTHBEARER", Token: "abc.def", Extensions: extensions}})
	h.open(t, eventlog.Options{SASL: signin.SASL{Mechanism: "OAUTHBEARER", TokenFile: file(t, "\ufeffabc.def\r\n"), Extensions: extensions}})
}

func TestATokenIsFetchedOnceForAllClients(t *testing.T) {
	var asked atomic.Int32
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		if r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "kafka" || user != "hub" || password != "a%3Ab" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error":"invalid_client"}`)
			return
		}
		asked.Add(1)
		fmt.Fprint(w, `{"access_token":"fresh","expires_in":3600,"token_type":"Bearer"}`)
	}))
	defer issuer.Close()
	h := letting(t, "fresh", "")
	sasl := signin.SASL{Mechanism: "OAUTHBEARER", TokenURL: issuer.URL, User: "hub", Password: "a:b", Scope: "kafka"}
	l := h.open(t, eventlog.Options{SASL: sasl})
	if err := l.EnsureTopics(within(t), eventlog.TopicSpec{Name: "t", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	if n := asked.Load(); n != 1 {
		t.Errorf("asked for %d tokens", n)
	}
	sasl.Password = "wrong"
	_, err := eventlog.Open(within(t), h.options(eventlog.Options{SASL: sasl}))
	if err == nil || !strings.Contains(err.Error(), "invalid_client") || !strings.Contains(err.Error(), "log.sasl.user") || strings.Contains(err.Error(), "wrong") {
		t.Errorf("got %v", err)
	}
}

func TestSignInWithAnAccessKeyOfAWS(t *testing.T) {
	h := newHosted(t)
	h.name = "boot-1.kafka-serverless.eu-west-1.amazonaws.com"
	var key, token string // of the last sign-in
	h.judge(func(mechanism string, message []byte) ([]byte, error) {
		var m map[string]string
		if err := json.Unmarshal(message, &m); err != nil || mechanism != "AWS_MSK_IAM" {
			return nil, fmt.Errorf("%s: %w", mechanism, err)
		}
		id, scope, _ := strings.Cut(m["x-amz-credential"], "/")
		if !strings.HasSuffix(scope, "/eu-west-1/kafka-cluster/aws4_request") || m["host"] != h.name || m["x-amz-signature"] == "" {
			return nil, fmt.Errorf("signed %v", m)
		}
		key, token = id, m["x-amz-security-token"]
		return []byte(`{"version":"2020_10_22"}`), nil
	})
	for name, tc := range map[string]struct {
		sasl       signin.SASL
		key, token string
	}{
		"a key":            {signin.SASL{User: "AKIA1", Password: "s"}, "AKIA1", ""},
		"a key of a role":  {signin.SASL{User: "ASIA1", Password: "s", Token: "session"}, "ASIA1", "session"},
		"a file":           {signin.SASL{CredentialsFile: file(t, "# by a tool\n[other]\naws_access_key_id=no\n[default]\naws_access_key_id = ASIA2\r\naws_secret_access_key = s\naws_session_token = t=\nregion = x\n")}, "ASIA2", "t="},
		"the only section": {signin.SASL{CredentialsFile: file(t, "[hub]\naws_access_key_id=AKIA3\naws_secret_access_key=s\n")}, "AKIA3", ""},
	} {
		tc.sasl.Mechanism = "AWS_MSK_IAM"
		h.open(t, eventlog.Options{SASL: tc.sasl}).Close()
		if key != tc.key || token != tc.token {
			t.Errorf("%s: signed in with %q and %q", name, key, token)
		}
	}
}

func TestUnusableCredentialsEndTheStartAtOnce(t *testing.T) {
	h := letting(t, "x", "")
	for name, tc := range map[string]struct {
		sasl  signin.SASL
		parts []string
	}{
		"no token file":         {signin.SASL{Mechanism: "OAUTHBEARER", TokenFile: "/nonexistent"}, []string{"log.sasl.token_file", "/nonexistent", "specify a file"}},
		"empty token file":      {signin.SASL{Mechanism: "OAUTHBEARER", TokenFile: file(t, "\n")}, []string{"log.sasl.token_file", "does not contain a token"}},
		"not credentials":       {signin.SASL{Mechanism: "AWS_MSK_IAM", CredentialsFile: file(t, "hunter2")}, []string{"log.sasl.credentials_file", "aws_access_key_id"}},
		"half of an access key": {signin.SASL{Mechanism: "AWS_MSK_IAM", CredentialsFile: file(t, "[default]\naws_secret_access_key=hunter2\n")}, []string{"no access key"}},
		"several sections":      {signin.SASL{Mechanism: "AWS_MSK_IAM", CredentialsFile: file(t, "[a]\n[b]\n")}, []string{"[default]"}},
		"a token refused":       {signin.SASL{Mechanism: "OAUTHBEARER", Token: "hunter2"}, []string{"log.sasl", "OAUTHBEARER"}},
	} {
		_, err := eventlog.Open(within(t), h.options(eventlog.Options{SASL: tc.sasl}))
		if err == nil {
			t.Errorf("%s: let in", name)
			continue
		}
		for _, part := range tc.parts {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%s: %v; want %q in it", name, err, part)
			}
		}
		if name != "a token refused" && (strings.Contains(err.Error(), "hunter2") || !errors.As(err, new(*signin.Error))) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if s := (signin.SASL{Mechanism: "AWS_MSK_IAM", User: "AKIA", Password: "hunter2", Token: "hunter2"}); bytes.Contains(fmt.Appendf(nil, "%v %+v %#v", s, s, s), []byte("hunter2")) {
		t.Error("a secret is shown")
	}
}

// The first rejection meets the check of the credentials, and the second meets a request that
// opens a connection of its own.
func TestTooManyConnectsIsRetried(t *testing.T) {
	t.Parallel() // it mostly waits for the Kafka client to retry
	h := newHosted(t)
	var logins atomic.Int32
	h.judge(func(string, []byte) ([]byte, error) {
		if logins.Add(1)%2 == 1 {
			return nil, errors.New("[3f1b7c52]: Too many connects")
		}
		return nil, nil
	})
	l := h.open(t, eventlog.Options{SASL: signin.SASL{Mechanism: "OAUTHBEARER", Token: "abc"}})
	if err := l.EnsureTopics(within(t), eventlog.TopicSpec{Name: "rows", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	if n := logins.Load(); n < 4 {
		t.Errorf("%d logins; the test needs two connections that are rejected once each", n)
	}
}
