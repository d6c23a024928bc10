package deviceactor

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/pause"
)

// sessionAt is what the actor of a device knows of a connection of another process, so that
// the next owner of the partition can go on with it.
type sessionAt struct {
	Ref      device.Ref
	Session  string
	Offset   int64 // of the record that it has begun; 0: not known yet
	ETag     string
	Status   device.Status
	Expiry   uint32
	Commands int
	Filters  *mqtttopic.Set // generic MQTT subscriptions; nil without any
	Changes  int            // of Features and Filters so far
	Desired  int64          // version of the newest desired properties that the client was sent
	Features [featureCount]bool

	attached bool // an actor has taken the session
	closed   bool // and has ended it
}

// Announcement lists the sessions of a process whose devices are in one partition. The process sends
// them to the new owner of the partition, and to the same one when their link was broken.
type Announcement struct {
	Process  string
	Sessions []sessionAt
	Last     bool // no more follow
}

// sessionsAtOnce is the most sessions in one announcement.
const sessionsAtOnce = 256

// AnnounceSessions tells the owner of a partition the sessions that this process has there, until
// the owner has taken them or the partition has moved on.
func (c *Connections) AnnounceSessions(p int32) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if cancel := c.telling[p]; cancel != nil {
		cancel()
	}
	ctx, cancel := context.WithCancel(c.system.ctx)
	c.telling[p] = cancel

	go func() {
		defer cancel()
		for ctx.Err() == nil {
			err := c.SendSessions(ctx, p)
			if err == nil {
				return
			}
			c.system.logger.Debug("cannot report device connections to a partition's owner", "partition", p, "err", err)
			pause.For(ctx, 200*time.Millisecond)
		}
	}()
}

// SendSessions is one attempt of [Connections.AnnounceSessions], and waits for the result. It sends one
// batch at a time, so the owner's core serves other requests in between.
func (c *Connections) SendSessions(ctx context.Context, p int32) error {
	all := c.sessionIDs(p)
	for {
		batch := all[:min(len(all), sessionsAtOnce)]
		last := len(batch) == len(all)
		_, err := c.system.owners.Ask(ctx, p, &Announcement{Process: c.system.process, Sessions: c.describe(p, batch), Last: last})

		busy := isBusy(err) || errors.Is(err, device.ErrBusy)
		if busy && pause.For(ctx, resendDelay) {
			continue // starting over would make a busy owner busier, and might never reach the end
		}
		if err != nil || last {
			return err
		}
		all = all[len(batch):]
	}
}

// announceOne tells the owner of a partition about a session that it doesn't know.
func (c *Connections) announceOne(ref device.Ref, id string) {
	p := c.system.registry.PartitionOf(ref.Device)
	sessions := c.describe(p, []string{id})
	if len(sessions) == 0 || c.system.owners == nil {
		return
	}

	go func() {
		ctx, cancel := context.WithTimeout(c.system.ctx, c.system.moveWithin)
		defer cancel()
		if _, err := c.system.owners.Ask(ctx, p, &Announcement{Process: c.system.process, Sessions: sessions}); err != nil {
			c.system.logger.Debug("cannot report a device connection to a partition's owner", "device", ref.String(), "err", err)
		}
	}()
}
