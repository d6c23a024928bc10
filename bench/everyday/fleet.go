package everyday

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// patience is how long the benchmark waits for a server that makes no progress.
	patience = time.Minute
	// maxInFlight limits the unacknowledged messages of all devices together.
	maxInFlight = 60_000
	// firstSeq gives the sequence numbers of most runs the same length.
	firstSeq = 10_000_000
)

// fleet sends messages on a fixed schedule from its devices in turn, whether or not earlier messages
// were acknowledged. One goroutine sends, and each device has a goroutine that reads PUBACKs.
type fleet struct {
	rate    int
	devices []*device
	timer   *timer
	random  *rand.Rand
	sent    int
	readers sync.WaitGroup

	mu       sync.Mutex // guards the following, and the devices' inFlight and acked
	inFlight int
	phase    *phase
	err      error // the first failure of a connection
}

type device struct {
	id       string
	conn     net.Conn
	packetID uint16
	inFlight []message // in the order of sending, which MQTT requires for the PUBACKs too
	acked    tally
}

type message struct {
	packetID    uint16
	seq         int
	temperature float64
	sent        time.Time
}

// phase is what one call of send has measured.
type phase struct {
	messages int
	puback   bench.Latencies   // from the write of a message to its PUBACK
	late     bench.Latencies   // from the scheduled time of a message to its write
	alarms   map[int]time.Time // when each alarm was acknowledged, by its sequence number
}

// uneven reports whether the sender fell so far behind its schedule that it sent in bursts.
func (p *phase) uneven() bool {
	return p.late.Quantile(0.99) > 5*time.Millisecond || p.late.Quantile(0.9999) > 250*time.Millisecond
}

// newFleet takes over the connections of the logins. Unless it fails, the caller must call close.
func newFleet(rate int, logins []bench.Login, conns []net.Conn) (*fleet, error) {
	f := &fleet{rate: rate, random: rand.New(rand.NewPCG(1, 1))}
	var err error
	if f.timer, err = newTimer(); err != nil {
		for _, c := range conns {
			c.Close()
		}
		return nil, err
	}
	for i, conn := range conns {
		d := &device{id: logins[i].DeviceID, conn: conn}
		f.devices = append(f.devices, d)
		f.readers.Go(func() {
			err := f.readAcks(d)
			f.mu.Lock()
			defer f.mu.Unlock()
			if f.err == nil {
				f.err = fmt.Errorf("the connection of device %s failed: %w", d.id, err)
			}
		})
	}
	return f, nil
}

func (f *fleet) close() {
	for _, d := range f.devices {
		d.conn.Close()
	}
	f.readers.Wait()
	f.timer.close()
}

// send sends for a duration, and returns when all messages are acknowledged. The messages at the
// given positions, counted from 0, are alarms.
func (f *fleet) send(ctx context.Context, duration time.Duration, alarms map[int]bool) (*phase, error) {
	p := &phase{messages: messagesIn(duration, f.rate), alarms: map[int]time.Time{}}
	f.mu.Lock()
	f.phase = p
	f.mu.Unlock()
	start := time.Now()
	for n := range p.messages {
		due := start.Add(time.Duration(n) * time.Second / time.Duration(f.rate))
		if err := f.timer.sleepUntil(due); err != nil {
			return nil, err
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		p.late.Add(time.Since(due))
		if err := f.publish(alarms[n]); err != nil {
			return nil, err
		}
	}
	if !pause.For(ctx, time.Until(start.Add(duration))) {
		return nil, ctx.Err()
	}
	return p, f.awaitAcks(ctx)
}

// publish sends one message of about 100 bytes from the next device.
func (f *fleet) publish(alarm bool) error {
	d := f.devices[f.sent%len(f.devices)]
	d.packetID = d.packetID%(1<<16-1) + 1
	m := message{packetID: d.packetID, seq: firstSeq + f.sent, temperature: float64(1000+f.random.IntN(2000)) / 100}
	if alarm {
		m.temperature = alarmAbove + 5
	}
	packet := bench.Publish("devices/"+d.id+"/messages/events/", m.packetID, fmt.Appendf(nil,
		`{"temperature":%.2f,"humidity":%.2f,"pressure":%.1f,"seq":%d,"state":"running","ok":true}`,
		m.temperature, 30+40*f.random.Float64(), 950+100*f.random.Float64(), m.seq))
	f.sent++

	f.mu.Lock()
	m.sent = time.Now()
	d.inFlight = append(d.inFlight, m)
	f.inFlight++
	inFlight, err := f.inFlight, f.err
	f.mu.Unlock()
	if err != nil {
		return err
	}
	if inFlight > maxInFlight {
		return fmt.Errorf("more than %d messages are waiting for a PUBACK; use a lower rate", maxInFlight)
	}
	d.conn.SetWriteDeadline(m.sent.Add(patience))
	if _, err := d.conn.Write(packet); err != nil {
		return fmt.Errorf("device %s cannot send its message: %w", d.id, err)
	}
	return nil
}

// readAcks reads a device's PUBACKs until the connection fails or is closed.
func (f *fleet) readAcks(d *device) error {
	var packet [4]byte
	for {
		if _, err := io.ReadFull(d.conn, packet[:]); err != nil {
			return err
		}
		if !f.acknowledge(d, packet, time.Now()) {
			return fmt.Errorf("the packet % x does not acknowledge the oldest message in flight", packet)
		}
	}
}

// acknowledge counts a PUBACK. It returns false if the device does not expect the packet.
func (f *fleet) acknowledge(d *device, packet [4]byte, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if packet[0] != 0x40 || packet[1] != 2 || len(d.inFlight) == 0 || binary.BigEndian.Uint16(packet[2:]) != d.inFlight[0].packetID {
		return false
	}
	m := d.inFlight[0]
	d.inFlight = d.inFlight[1:]
	f.inFlight--
	d.acked.add(1, m.temperature)
	f.phase.puback.Add(now.Sub(m.sent))
	if m.temperature > alarmAbove {
		f.phase.alarms[m.seq] = now
	}
	return true
}

func (f *fleet) awaitAcks(ctx context.Context) error {
	for deadline := time.Now().Add(patience); ; {
		f.mu.Lock()
		inFlight, err := f.inFlight, f.err
		f.mu.Unlock()
		switch {
		case err != nil || inFlight == 0:
			return err
		case time.Now().After(deadline):
			return fmt.Errorf("%d messages were not acknowledged within %s", inFlight, patience)
		case !pause.For(ctx, time.Millisecond):
			return ctx.Err()
		}
	}
}

// acknowledged returns the acknowledged messages of each device that has any.
func (f *fleet) acknowledged() map[string]tally {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := map[string]tally{}
	for _, d := range f.devices {
		if d.acked.count > 0 {
			all[d.id] = d.acked
		}
	}
	return all
}
