package logserver

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/logserver/access"
)

const (
	// maxAccountConnections limits the connections of one account further than its share does,
	// because small requests take memory that no pool counts.
	maxAccountConnections = 256
	// ordinaryConnections is how many connections a client may always have, if there is room.
	ordinaryConnections = 8
	// warnEvery is the shortest time between two warnings about a share.
	warnEvery = 10 * time.Second
)

// pools are the limits that the clients of a log share. Package group has two more.
type pools struct {
	// connections is smaller than Options.MaxConnections, so that the listeners can still accept a
	// connection and find out whether its client is an admin.
	connections *share.Pool
	requests    *share.Pool // bytes of large requests
	fetches     *share.Pool // bytes of the responses to fetches
	sessions    *share.Pool // partitions that fetch sessions remember
	offsets     *share.Pool // bytes of the offsets that accounts have committed
	txns        *share.Pool // bytes of the transactional IDs of accounts

	offsetShares offsetShares
	txnShares    txnShares
	warned       atomic.Pointer[time.Time]
}

func newPools(o Options) *pools {
	memory := func(name, what string, size int64) *share.Pool {
		return o.Pools.New(share.Options{
			Name: name, What: what, Bytes: true, Size: size, Reserved: size / 4, Largest: 2 * oneBatch, Waiting: o.MaxConnections, Overdraft: true,
		})
	}
	connections := int64(o.MaxConnections)
	return &pools{
		connections: o.Pools.New(share.Options{
			Name: "kafka-connections", What: "Kafka connections",
			Size: max(connections/8*7, ordinaryConnections), Reserved: connections / 8, Largest: ordinaryConnections,
		}),
		requests: memory("kafka-requests", "Kafka requests", o.MaxInflightBytes),
		fetches:  memory("kafka-fetches", "responses to Kafka fetches", o.MaxFetchBytes),
		sessions: o.Pools.New(share.Options{
			Name: "kafka-fetch-sessions", What: "partitions in Kafka fetch sessions", Size: maxSessionPartitions, Reserved: maxSessionPartitions / 4,
		}),
		offsets: o.Pools.New(share.Options{Name: "kafka-offsets", What: "committed Kafka offsets", Bytes: true, Size: offsetPoolBytes, Largest: 64 << 10}),
		txns:    o.Pools.New(share.Options{Name: "kafka-transactional-ids", What: "Kafka transactional IDs", Bytes: true, Size: txnPoolBytes, Largest: 64 << 10}),

		txnShares: txnShares{minIdle: txnMinIdle},
	}
}

// holderOf returns the holder for a connection that is signed in as p. The nodes of a hub count as
// admins, so that the hub keeps working whatever its users do.
func (s *server) holderOf(c *conn, p access.Principal) share.Holder {
	all := s.guard.accounts.Load()
	switch {
	case p.Account != "":
		if a := all.of(p); a != nil && a.May >= access.Admin {
			return share.Admin(p.Name)
		}
	case c.inProcess():
		return share.Admin(NodeUser)
	case p.Name == "", p.Name == anonymousUser:
		return share.Address(c.nc.RemoteAddr().String())
	case p.Super, s.guard.writesFor(p, all.hub):
		return share.Admin(p.Name)
	}
	return share.User(p.Name)
}

// holder returns the holder that the connection's requests are charged to.
func (c *conn) holder() share.Holder { return c.place.Load().Holder() }

// seat charges a connection to the holder for p, instead of its previous holder. s.mu must be held.
func (s *server) seat(c *conn, p access.Principal) error {
	h, previous := s.holderOf(c, p), c.place.Load()
	if previous != nil && previous.Holder() == h {
		return nil
	}
	if p.Account != "" && s.pools.connections.Held(h) >= maxAccountConnections {
		return fmt.Errorf("user %s already has %d connections, which is the maximum; close some of its clients", p.Name, maxAccountConnections)
	}
	previous.Release()
	place := s.pools.connections.Open(h)
	if !place.TryGrow(1) {
		s.displace(h)
		if err := place.Grow(1); err != nil {
			s.warnRefused(err)
			return err
		}
	}
	c.place.Store(place)
	return nil
}

// displace makes room for a connection of h. It closes a connection that has not signed in or has
// long been idle, of the holder with the most connections. s.mu must be held.
func (s *server) displace(h share.Holder) {
	var victim *conn
	most, longest := s.pools.connections.Held(h), time.Duration(-1)
	for c := range s.conns {
		idle, _ := c.idle.Lasts()
		inUse := c.session.principal().Name != "" && (idle < s.opts.IdleTimeout/20 || c.busy())
		if inUse || c.inProcess() || c.place.Load().Places() == 0 {
			continue
		}
		if held := s.pools.connections.Held(c.holder()); held > most || held == most && idle > longest {
			victim, most, longest = c, held, idle
		}
	}
	if victim != nil {
		s.metrics.refused.Inc()
		victim.place.Load().Release()
		victim.cut()
	}
}

// warnRefused logs a refusal of a pool, because most Kafka responses have no room for a message.
func (s *server) warnRefused(err error) {
	refusal, ok := errors.AsType[*share.Refusal](err)
	now, last := time.Now(), s.pools.warned.Load()
	if ok && (last == nil || now.Sub(*last) >= warnEvery) && s.pools.warned.CompareAndSwap(last, &now) {
		s.opts.Logger.Warn("a Kafka client has reached a shared limit of the embedded log, so some of its requests are rejected", "client", refusal.Holder.String(), "error", err)
	}
}
