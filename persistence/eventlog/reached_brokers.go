package eventlog

import (
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// reachedBrokers notes the brokers that a client connects to, so that its successor can start from them.
// A new client knows only its seeds, and those may be down while the rest of the cluster works.
type reachedBrokers struct {
	mu        sync.Mutex // guards the following
	addresses []string
	handedOn  bool // addresses are those of an earlier client
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (r *reachedBrokers) OnBrokerConnect(broker kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	isSeed := broker.NodeID < 0
	if err != nil || isSeed {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	// Brokers come and go, so old addresses are kept only until there is a newer one.
	if r.handedOn {
		r.addresses, r.handedOn = nil, false
	}
	if address := net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))); !slices.Contains(r.addresses, address) {
		r.addresses = append(r.addresses, address)
	}
}

// handOn returns the seeds for the next client: the reached brokers, and then the configured ones.
func (r *reachedBrokers) handOn(configured []string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.handedOn = true
	return slices.Concat(r.addresses, configured)
}
