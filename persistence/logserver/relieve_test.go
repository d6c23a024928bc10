package logserver

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"math/big"
	"net"
	"os"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestClientsThatReadNothingDoNotStarveOthers(t *testing.T) {
	s := start(t, Options{MaxFetchBytes: 4 << 20, WriteTimeout: 8 * time.Second})
	createTopic(t, s, "events", 1, "max.message.bytes", "4000000")
	produce(t, s, "events", 0, string(make([]byte, 3_900_000)))
	for range 6 {
		w := dial(t, s)
		req := fetchRequest("events", 0)
		req.SetVersion(12)
		for range 4 {
			w.send(req)
		}
	}
	eventually(t, "the memory for responses to be used up", func() bool { return testutil.ToFloat64(s.metrics.throttled) > 0 })
	got := partition(ask[*kmsg.FetchResponse](dial(t, s), fetchRequest("events", 0), 12), 0)
	if len(got.RecordBatches) < 3_900_000 {
		t.Errorf("got %d bytes", len(got.RecordBatches))
	}
	eventually(t, "a stalled connection to be closed before its write timeout", func() bool { return testutil.ToFloat64(s.metrics.refused) > 0 })
}

func TestRequestsThatDoNotArriveDoNotStarveOthers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	s := start(t, Options{MaxRequestBytes: 4 << 20, MaxInflightBytes: 4 << 20, WriteTimeout: 8 * time.Second})
	createTopic(t, s, "events", 1)
	for range 8 {
		w := dial(t, s)
		b := binary.BigEndian.AppendUint32(nil, 4<<20)
		b = append(b, 0, 0, 0, 9, 0, 0, 0, 1)
		go func() { _, _ = w.nc.Write(append(b, make([]byte, 1<<20+1)...)) }()
	}
	eventually(t, "the budget to be used up", func() bool {
		return s.pools.requests.Usage(0).Waiting > 0
	})
	produce(t, s, "events", 0, string(make([]byte, 500_000)))
}

func TestIdleConnectionsMakeRoomForOthers(t *testing.T) {
	s := start(t, Options{MaxConnections: 2, IdleTimeout: 2 * time.Second})
	createTopic(t, s, "events", 1)
	waiting := dial(t, s)
	fetch := fetchRequest("events", 0)
	fetch.MaxWaitMillis = 60_000
	fetch.SetVersion(12)
	waiting.send(fetch)
	idle := dial(t, s)
	idle.send(kmsg.NewPtrApiVersionsRequest()) // it may be evicted even before its answer
	// The one that waits for an answer is not idle.
	produce(t, s, "events", 0, "a")
	idle.ended()
	waiting.receive(fetch)
}

// quietConn is the server's end of a connection whose client sends one request and then nothing.
// Its reads time out when the test says so.
type quietConn struct {
	net.Conn
	request *bytes.Reader
	reads   chan chan struct{} // a read waits until the test closes its channel
	ended   <-chan struct{}
}

func (c quietConn) Read(p []byte) (int, error) {
	if c.request.Len() > 0 {
		return c.request.Read(p)
	}
	timeout := make(chan struct{})
	c.reads <- timeout
	select {
	case <-timeout:
	case <-c.ended:
	}
	return 0, os.ErrDeadlineExceeded
}

func TestWhoWaitsForAnAnswerIsNotIdle(t *testing.T) {
	s := start(t, Options{})
	createTopic(t, s, "events", 1)
	near, far := newPipe()
	near.SetDeadline(time.Now().Add(20 * time.Second))
	w := &wire{t: t, nc: near}
	fetch := fetchRequest("events", 0)
	fetch.Version, fetch.MaxWaitMillis = 12, 60_000
	c := quietConn{far, bytes.NewReader(w.append(nil, fetch)), make(chan chan struct{}, 1), t.Context().Done()}
	s.slots <- struct{}{}
	s.serveConn(c, &s.endpoints[0])
	nextRead := func() chan struct{} {
		t.Helper()
		eventually(t, "the server to wait for a request", func() bool { return len(c.reads) > 0 })
		return <-c.reads
	}
	close(nextRead())
	timeout := nextRead()
	produce(t, s, "events", 0, "a")
	w.receive(fetch)
	close(timeout)
	w.ended()
}

func TestTLS(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	s := start(t, Options{TLS: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}})
	roots := x509.NewCertPool()
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	roots.AddCert(cert)
	cl := client(t, s, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	if err := cl.Ping(bounded(t)); err != nil {
		t.Fatal(err)
	}
	// Who does not speak it is turned away.
	plain := dial(t, s)
	plain.write(rawFrame(kmsg.ApiVersions.Int16(), 0))
	plain.ended()
}
