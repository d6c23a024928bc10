package node

import (
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestOnlyACRLIsServedWithoutTLS(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	n := newWireNode(t, func(*config.Config) {})
	n.Must("POST", "/device-ca", "{}")
	crl := regexp.MustCompile(`/crl/\w+\.crl`).FindString(n.Must("GET", "/device-ca", ""))
	for first, want := range map[string]int{crl: 1, "/readyz": 0} {
		c, err := net.Dial("tcp", n.Address("https"))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(hubtest.Patience))
		fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: h\r\n\r\nGET /readyz HTTP/1.1\r\nHost: h\r\n\r\n", first)
		got, _ := io.ReadAll(c) // a refused connection may be reset
		if text := string(got); strings.Count(text, "HTTP/1.1 ") != want || strings.Count(text, "application/pkix-crl") != want {
			t.Errorf("%s and a second request got %q", first, text)
		}
	}
}
