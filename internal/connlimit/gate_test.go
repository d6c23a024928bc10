package connlimit

import (
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/internal/pki/pkitest"
)

// gated is a device listener with one turn, in simulated time.
type gated struct {
	limiter    *Limiter
	config     *tls.Config
	signing    time.Duration // how long a signature takes
	signatures atomic.Int32
	resets     atomic.Int32
	clients    sync.WaitGroup
}

// resettable counts how often a connection is told to close with a TCP reset.
type resettable struct {
	net.Conn
	resets *atomic.Int32
}

func (r resettable) SetLinger(seconds int) error {
	if seconds == 0 {
		r.resets.Add(1)
	}
	return nil
}

func withGate(t *testing.T, places int, test func(*testing.T, *gated)) {
	var self *pkitest.Signer
	certificate := self.Sign(t, "hub", false).Shown()
	synctest.Test(t, func(t *testing.T) {
		gate := NewGate(1)
		g := &gated{limiter: New(places, nil).ForDevices(gate, "test")}
		var computing atomic.Int32
		g.config = gate.Config("test", &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			defer computing.Add(-1)
			if g.signatures.Add(1); computing.Add(1) > 1 {
				t.Error("two handshakes compute at the same time")
			}
			<-time.After(g.signing)
			return certificate, nil
		}})
		test(t, g)
		g.clients.Wait()
		if gate.free != 1 || len(gate.queues) > 0 || g.limiter.Taken() > 0 {
			t.Errorf("%d turns are free, %d addresses wait, and %d places are taken", gate.free, len(gate.queues), g.limiter.Taken())
		}
	})
}

// connect starts a client that is silent before its ClientHello and after the server's answer. Like a
// listener, connect blocks until the connection has a place or is turned away.
func (g *gated) connect(before, after time.Duration) <-chan error {
	client, server := net.Pipe()
	result := make(chan error, 1)
	g.clients.Go(func() {
		defer client.Close()
		<-time.After(before)
		result <- tls.Client(client, &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(tls.ConnectionState) error {
			<-time.After(after)
			return nil
		}}).Handshake()
	})
	if c := g.limiter.EnterBeforeTLS(resettable{peer{server, "198.51.100.1"}, &g.resets}, nil); c != nil {
		g.clients.Go(func() {
			defer c.Close()
			budget := &Budget{Conn: c}
			budget.Lift()
			_ = tls.Server(budget, g.config).Handshake() // the client reports the result
		})
	}
	synctest.Wait()
	return result
}

// crowd starts so many clients, and returns a function that counts those that got through.
func (g *gated) crowd(n int, before, after time.Duration) func() int {
	var results []<-chan error
	for range n {
		results = append(results, g.connect(before, after))
	}
	return func() int {
		return len(slices.DeleteFunc(results, func(r <-chan error) bool { return <-r != nil }))
	}
}

func TestSlowDevicesGetThroughAStorm(t *testing.T) {
	withGate(t, 8, func(t *testing.T, g *gated) {
		g.signing = 200 * time.Millisecond
		late, slow := g.connect(5*time.Second, 0), g.connect(0, 5*time.Second)
		through := g.crowd(40, 0, 0)()
		if err := errors.Join(<-late, <-slow); err != nil {
			t.Error(err)
		}
		if signed := int(g.signatures.Load()) - 2; through < 15 || through == 40 || signed != through {
			t.Errorf("%d of 40 clients got through, for %d signatures", through, signed)
		}
	})
}

func TestClientsWithoutATurnCostNoSignature(t *testing.T) {
	withGate(t, 100, func(t *testing.T, g *gated) {
		g.signing = maxWait * 2 / 5
		if through := g.crowd(10, 0, 0)(); through != 3 || g.signatures.Load() != 3 {
			t.Errorf("%d clients got through, for %d signatures", through, g.signatures.Load())
		}
	})
}

func TestStrangersWhoImitateSlowDevicesKeepNobodyOut(t *testing.T) {
	for name, silence := range map[string][2]time.Duration{"before the hello": {time.Hour, 0}, "after the hello": {0, time.Hour}} {
		t.Run(name, func(t *testing.T) {
			withGate(t, 8, func(t *testing.T, g *gated) {
				slow := g.connect(0, 5*time.Second)
				<-time.After(time.Millisecond)
				g.crowd(8, silence[0], silence[1])
				if err := errors.Join(<-g.connect(0, 0), <-slow); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestALastingFloodOfSilentConnectionsTurnsNoDeviceAway(t *testing.T) {
	withGate(t, 8, func(t *testing.T, g *gated) {
		for range 8 {
			g.crowd(7, time.Hour, 0)
			if err := <-g.connect(0, 0); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestAddressesGetTurnsInRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, crowd, other := NewGate(0), &address{}, &address{}
		var order []int
		for i, from := range []*address{crowd, crowd, crowd, other} {
			go func() {
				g.takeTurn(from)
				order = append(order, i)
				g.endTurn()
			}()
			synctest.Wait()
		}
		g.endTurn()
		if synctest.Wait(); !slices.Equal(order, []int{0, 3, 1, 2}) {
			t.Errorf("served in the order %v", order)
		}
	})
}

func TestClientsThatDoNotGetThroughAreReset(t *testing.T) {
	for name, tt := range map[string]struct {
		places           int
		signing, silence time.Duration
	}{
		"no turn":  {100, time.Second, 0},
		"no place": {8, 200 * time.Millisecond, 0},
		"replaced": {8, 0, 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withGate(t, tt.places, func(t *testing.T, g *gated) {
				g.signing = tt.signing
				if failed := 40 - g.crowd(40, 0, tt.silence)(); failed == 0 || int(g.resets.Load()) != failed {
					t.Errorf("%d clients failed, and %d were reset", failed, g.resets.Load())
				}
			})
		})
	}
}
