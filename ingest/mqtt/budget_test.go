package mqtt

import (
	"crypto/tls"
	"testing"
)

// TLS itself takes certificates of 256 KiB from a client that nobody knows yet.
func TestAClientWithTooManyCertificatesIsCutOff(t *testing.T) {
	f := start(t, Limits{})
	addr := serveTLS(t, f)
	large := certificate(t, "d")
	for one := large.Certificate[0]; len(large.Certificate)*len(one) < 2*preAuth; {
		large.Certificate = append(large.Certificate, one)
	}
	nc, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{large}})
	if err == nil {
		defer nc.Close()
		c := f.clientOn(nc, level311)
		_, _ = nc.Write(hello{}.packet())
		for err == nil {
			_, err = c.Read()
		}
	}
	f.eventually("a refusal for the budget", func() bool { return f.metric("connects_total", "budget") == 1 })
}
