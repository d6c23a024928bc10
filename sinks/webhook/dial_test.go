package webhook

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"
)

// startProxy starts a proxy that reports the target of each CONNECT, but always connects to receiver.
func startProxy(t *testing.T, receiver string, targets chan<- string) (host string) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != "Basic dTpodXNo" { // u:hush
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		targets <- r.RequestURI
		out, dialErr := net.Dial("tcp", receiver)
		in, _, err := http.NewResponseController(w).Hijack()
		if err := errors.Join(dialErr, err); err != nil {
			t.Error(err)
			return
		}
		fmt.Fprint(in, "HTTP/1.1 200 OK\r\n\r\n")
		relay := func(to, from net.Conn) {
			_, _ = io.Copy(to, from)
			to.Close()
		}
		go relay(out, in)
		relay(in, out)
	}))
	t.Cleanup(proxy.Close)
	return proxy.Listener.Addr().String()
}

func TestAProxyIsAskedOnlyForAllowedAddresses(t *testing.T) {
	receiver := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	receiver.EnableHTTP2 = true
	receiver.StartTLS()
	defer receiver.Close()
	trusted := receiver.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	trusted.ServerName = "127.0.0.1"
	const public = "3fff::1" // reserved for documentation, and never dialed
	for _, c := range []struct {
		name                        string
		private                     bool
		user, resolved, target, err string
	}{
		{"the checked address", false, "u", "127.0.0.1 " + public, "[" + public + "]:443", ""},
		{"a private address", false, "u", "127.0.0.1", "", ErrAddress.Error()},
		{"an unknown name", false, "u", "", "", "cannot check that the webhook's address is public"},
		{"private addresses are allowed", true, "u", "", "hook.test:443", ""},
		{"wrong credentials", true, "other", "", "", "407 Proxy Authentication Required"},
	} {
		t.Run(c.name, func(t *testing.T) {
			targets := make(chan string, 4)
			p := New(Options{Private: c.private, TLS: trusted})
			defer p.Close()
			p.dialer.proxy = http.ProxyURL(&url.URL{Scheme: "http", User: url.UserPassword(c.user, "hush"), Host: startProxy(t, receiver.Listener.Addr().String(), targets)})
			p.dialer.lookup = func(context.Context, string, string) (all []netip.Addr, err error) {
				for text := range strings.FieldsSeq(c.resolved) {
					all = append(all, netip.MustParseAddr(text))
				}
				if all == nil {
					err = errors.New("no such host")
				}
				return all, err
			}
			u := &url.URL{Scheme: "https", Host: "hook.test"}
			for _, err := range []error{p.connect(t.Context(), u), p.Post(t.Context(), u.String(), "", nil)} {
				if text := fmt.Sprint(err); (err == nil) != (c.err == "") || !strings.Contains(text, c.err) || strings.Contains(text, "hush") {
					t.Errorf("got %v, want %q", err, c.err)
				}
				target := ""
				if len(targets) > 0 {
					target = <-targets
				}
				if target != c.target {
					t.Errorf("the proxy was asked for %q, want %q", target, c.target)
				}
			}
		})
	}
}
