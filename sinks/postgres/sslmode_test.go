package postgres

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
)

func TestANewSinkVerifiesAServerOnAnotherMachine(t *testing.T) {
	const remote = "postgres://me@db.example.org/d"
	for _, c := range []struct {
		name, url, stored string
		verifies          bool
	}{
		{name: "a name", url: remote + "\n", verifies: true},
		{name: "other parameters", url: remote + "?search_path=a", verifies: true},
		{name: "an empty mode", url: remote + "?sslmode=", verifies: true},
		{name: "JDBC's parameter", url: remote + "?ssl=true", verifies: true},
		{name: "one of two hosts", url: "postgres://me@localhost,192.0.2.1/d", verifies: true},
		{name: "an address behind localhost", url: "postgres://me@localhost/d?hostaddr=192.0.2.1", verifies: true},
		{name: "a host as a parameter", url: "postgres://me@localhost/d?host=db.example.org", verifies: true},
		{name: "a name that only looks local", url: "postgres://me@127.0.0.1.example.org/d", verifies: true},
		{name: "a named mode", url: remote + "?sslmode=require"},
		{name: "loopback", url: "postgres://me@LOCALHOST,127.0.0.9:1,[::1]/d"},
		{name: "a socket", url: "postgres://me@%2Frun%2Fpostgresql/d"},
		{name: "a stored sink", url: remote, stored: remote},
		{name: "a stored sink with a new password", url: "postgres://me:new@db.example.org/d", stored: remote},
		{name: "a stored sink that moves", url: remote, stored: "postgres://me@localhost/d", verifies: true},
		{name: "a mode that is removed", url: remote, stored: remote + "?sslmode=disable", verifies: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			url := WithDefaultMode(c.url, c.stored)
			if again := WithDefaultMode(c.url, url); again != url {
				t.Errorf("applying the URL again changes %q to %q", url, again)
			}

			s, err := parseURL(url)
			if err != nil {
				t.Fatal(err)
			}
			config, err := s.config()
			if err != nil {
				t.Fatal(err)
			}

			isChecked := func(c *tls.Config) bool { return c != nil && !c.InsecureSkipVerify }
			verifies := isChecked(config.TLSConfig)
			for _, attempt := range config.Fallbacks {
				verifies = verifies && isChecked(attempt.TLSConfig)
			}
			if verifies != c.verifies {
				t.Errorf("%q verifies the server: %v", url, verifies)
			}
		})
	}
}

func TestAServerThatCannotBeVerifiedGetsAdvice(t *testing.T) {
	untrusted := fmt.Errorf("tls error: %w", &tls.CertificateVerificationError{Err: io.EOF})
	if advice := remedyForTLS(untrusted); !strings.Contains(advice, "sslrootcert=") {
		t.Errorf("an unknown CA gets the advice %q", advice)
	}

	s, err := parseURL("postgres://me@" + serverWithoutTLS(t) + "/d?sslmode=verify-full")
	if err != nil {
		t.Fatal(err)
	}
	p := newPool(s)
	defer p.close()

	err = p.use(t.Context(), func(c *conn) error { return c.Ping(t.Context()) })
	if err == nil || !strings.Contains(err.Error(), "sslmode=disable") {
		t.Errorf("a server without TLS gives %v", err)
	}
}

// serverWithoutTLS returns the address of a server that declines its first client's request for TLS.
func serverWithoutTLS(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	var server sync.WaitGroup
	t.Cleanup(func() { l.Close(); server.Wait() })
	server.Go(func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()

		if _, err := io.ReadFull(c, make([]byte, 8)); err == nil {
			io.WriteString(c, "N")
		}
	})
	return l.Addr().String()
}
