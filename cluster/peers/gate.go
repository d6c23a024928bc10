package peers

import (
	"container/list"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/share"
)

// maxKnocking bounds the connections of one port that have not shown the key yet.
const maxKnocking = 64

// knockTimeout is how long they have for it.
const knockTimeout = 2 * time.Second

// Values of the label reason of strangers.
const (
	strangerKey   = "key"   // not the hub's key, or no TLS at all
	strangerClock = "clock" // the hub's key of another week
	strangerMute  = "mute"  // gone before it showed any key: most often a port check, or a member that was in a hurry
	strangerFlood = "flood" // too many at a time
)

// gate keeps strangers from costing anything. Members show their key within
// milliseconds, so when too many connections have not, the one that has been at it
// for longest, of the address that has the most, makes room. So neither holding
// connections open nor opening many locks a member out.
type gate struct {
	port    string // label of its metrics
	metrics *metrics
	log     *slog.Logger

	mu       sync.Mutex
	knocking *list.List // of net.Conn, the oldest in front
	logged   time.Time
}

func newGate(port string, m *metrics, log *slog.Logger) *gate {
	return &gate{port: port, metrics: m, log: log, knocking: list.New()}
}

// enter is called before a connection shows its key, leave when it has or has not.
func (g *gate) enter(c net.Conn) (leave func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.knocking.Len() >= maxKnocking {
		oldest := g.knocking.Remove(g.replaceableLocked()).(net.Conn)
		oldest.Close()
		g.metrics.strangers.WithLabelValues(g.port, strangerFlood).Inc()
	}
	e := g.knocking.PushBack(c)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.knocking.Remove(e)
	}
}

// replaceableLocked returns the oldest connection of the address that has the most. g.mu must be held.
func (g *gate) replaceableLocked() *list.Element {
	held := map[share.Holder]int{}
	var oldest *list.Element
	for e, most := g.knocking.Back(), 0; e != nil; e = e.Prev() {
		from := share.Address(e.Value.(net.Conn).RemoteAddr().String())
		if held[from]++; held[from] >= most {
			oldest, most = e, held[from]
		}
	}
	return oldest
}

// clear closes the connections that have not shown the key.
func (g *gate) clear() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for e := g.knocking.Front(); e != nil; e = e.Next() {
		e.Value.(net.Conn).Close()
	}
}

// refuse counts who did not show the key, and logs one a minute.
func (g *gate) refuse(from net.Addr, err error) {
	reason := strangerKey
	var broken *net.OpError
	switch {
	case errors.Is(err, errClock):
		reason = strangerClock
	case errors.Is(err, io.EOF), errors.Is(err, context.DeadlineExceeded),
		errors.As(err, &broken) && broken.Op != "remote error": // so TLS calls what the other says
		reason = strangerMute
	}
	g.metrics.strangers.WithLabelValues(g.port, reason).Inc()
	if reason == strangerMute {
		return
	}
	g.mu.Lock()
	quiet := time.Since(g.logged) < time.Minute && !g.logged.IsZero()
	if !quiet {
		g.logged = time.Now()
	}
	g.mu.Unlock()
	if !quiet {
		g.log.Warn("rejected a cluster connection from a client that is not a node of this hub; further rejections are counted in gemello_cluster_strangers_total",
			"port", g.port, "from", from, "err", err)
	}
}
