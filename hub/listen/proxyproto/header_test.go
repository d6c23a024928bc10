package proxyproto

import (
	"bytes"
	"errors"
	"io"
	"net/netip"
	"strings"
	"testing"
)

// binaryHeader is one of version 2.
func binaryHeader(command, family byte, body string) string {
	return signature2 + string([]byte{command, family, byte(len(body) >> 8), byte(len(body))}) + body
}

const (
	addresses4 = "\xc0\x00\x02\x01\x0a\x00\x00\x01\xdc\x04\x22\xb3"
	addresses6 = "\x20\x01\x0d\xb8\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01" + "\x20\x01\x0d\xb8\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02" + "\xdc\x04\x22\xb3"
	extension  = "\x04\x00\x03abc"
)

func TestReadHeader(t *testing.T) {
	for _, tc := range []struct {
		name, text string
		want       string // "": the balancer speaks for itself
		err        error
	}{
		{"version 1 over IPv4", "PROXY TCP4 192.0.2.1 10.0.0.1 56324 8883\r\n", "192.0.2.1:56324", nil},
		{"version 1 over IPv6", "PROXY TCP6 2001:db8::1 2001:db8::2 56324 8883\r\n", "[2001:db8::1]:56324", nil},
		{"IPv4 within IPv6", "PROXY TCP6 ::ffff:192.0.2.1 ::ffff:10.0.0.1 56324 8883\r\n", "192.0.2.1:56324", nil},
		{"unknown", "PROXY UNKNOWN\r\n", "", nil},
		{"unknown, with addresses", "PROXY UNKNOWN ff:: ff:: 1 2\r\n", "", nil},
		{"version 2 over IPv4", binaryHeader(0x21, 0x11, addresses4), "192.0.2.1:56324", nil},
		{"version 2 over IPv6", binaryHeader(0x21, 0x21, addresses6), "[2001:db8::1]:56324", nil},
		{"version 2 with an extension", binaryHeader(0x21, 0x11, addresses4+extension), "192.0.2.1:56324", nil},
		{"a health check", binaryHeader(0x20, 0x00, ""), "", nil},
		{"a health check with addresses", binaryHeader(0x20, 0x11, addresses4), "", nil},
		{"over a Unix socket", binaryHeader(0x21, 0x31, strings.Repeat("x", 216)), "", nil},

		{"nothing", "", "", io.EOF},
		{"a client of TLS", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + strings.Repeat("x", 32), "", ErrHeader},
		{"a request", "GET /readyz HTTP/1.1\r\n\r\n", "", ErrHeader},
		{"an address of the other family", "PROXY TCP4 2001:db8::1 2001:db8::2 56324 8883\r\n", "", ErrHeader},
		{"no address", "PROXY TCP4 hub.example 10.0.0.1 56324 8883\r\n", "", ErrHeader},
		{"an address with a zone", "PROXY TCP6 fe80::1%eth0 fe80::2 56324 8883\r\n", "", ErrHeader},
		{"no port", "PROXY TCP4 192.0.2.1 10.0.0.1 65536 8883\r\n", "", ErrHeader},
		{"too few words", "PROXY TCP4 192.0.2.1 10.0.0.1\r\n", "", ErrHeader},
		{"an unusual line end", "PROXY TCP4 192.0.2.1 10.0.0.1 56324 8883\n", "", ErrHeader},
		{"a line without an end", "PROXY TCP4 " + strings.Repeat("1", 200), "", ErrHeader},
		{"half a line", "PROXY TCP4 192.0.2.1", "", io.ErrUnexpectedEOF},
		{"another version", binaryHeader(0x31, 0x11, addresses4), "", ErrHeader},
		{"another command", binaryHeader(0x22, 0x11, addresses4), "", ErrHeader},
		{"too short for its addresses", binaryHeader(0x21, 0x21, addresses4), "", ErrHeader},
		{"half a body", binaryHeader(0x21, 0x11, addresses4)[:20], "", io.ErrUnexpectedEOF},
		{"half an extension", binaryHeader(0x21, 0x11, addresses4+extension)[:30], "", io.ErrUnexpectedEOF},
	} {
		in := tc.text
		if tc.err == nil {
			in += "client"
		}
		r := strings.NewReader(in)
		source, err := ReadHeader(r)
		if !errors.Is(err, tc.err) || source.IsValid() != (tc.want != "") || tc.want != "" && source.String() != tc.want {
			t.Errorf("%s: %v, %v; want %q, %v", tc.name, source, err, tc.want, tc.err)
		}
		if rest, _ := io.ReadAll(r); tc.err == nil && string(rest) != "client" {
			t.Errorf("%s: the server reads %q", tc.name, rest)
		}
	}
}

func FuzzReadHeader(f *testing.F) {
	for _, s := range []string{
		"PROXY TCP4 192.0.2.1 10.0.0.1 56324 8883\r\n", "PROXY UNKNOWN\r\n", binaryHeader(0x21, 0x11, addresses4+extension),
		binaryHeader(0x21, 0x21, addresses6), binaryHeader(0x20, 0, ""),
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		r := bytes.NewReader(b)
		source, err := ReadHeader(r)
		if err != nil && source.IsValid() {
			t.Errorf("%v with %v", source, err)
		}
		if source.IsValid() && (source.Addr().Is4In6() || source.Addr().Zone() != "") {
			t.Errorf("%v", source)
		}
		if err != nil {
			return
		}
		// The same header means the same whatever comes after it.
		header := b[:len(b)-r.Len()]
		again, err := ReadHeader(io.MultiReader(bytes.NewReader(header), strings.NewReader("more")))
		if err != nil || again != source {
			t.Errorf("%q: %v, then %v and %v", header, source, again, err)
		}
		if (netip.AddrPort{}) == source && bytes.HasPrefix(b, []byte("PROXY TCP")) {
			t.Errorf("%q tells no address", header)
		}
	})
}
