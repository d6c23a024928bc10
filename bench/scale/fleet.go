package scale

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// sendEvery is how often the messages that have become due are sent.
	sendEvery = 5 * time.Millisecond
	// connecting is how many connections attach their devices at the same time.
	connecting = 64
)

// fleet is the simulated devices, which are numbered from 0.
type fleet struct {
	o     *Options
	login login
	conns []atomic.Pointer[connection] // nil until the connection is first opened
	tally tally
}

func newFleet(o *Options, as login) *fleet {
	return &fleet{o: o, login: as, conns: make([]atomic.Pointer[connection], (o.Devices+o.PerConnection-1)/o.PerConnection)}
}

func (f *fleet) close() {
	for i := range f.conns {
		if c := f.conns[i].Load(); c != nil {
			c.close()
		}
	}
}

func (f *fleet) connectionOf(device int) *connection { return f.conns[device/f.o.PerConnection].Load() }

func (f *fleet) isConnected(device int) bool {
	return f.connectionOf(device).has(device, telemetryLink)
}

func (f *fleet) takesMethods(device int) bool {
	return f.o.MethodDevices > 0 && device%max(1, f.o.Devices/f.o.MethodDevices) == 0
}

// connect makes one attempt to connect each device that is offline, except for the devices of the
// connection with the index skip. Connection i goes to node i modulo the number of nodes. Refusals
// are counted, and are not errors.
func (f *fleet) connect(ctx context.Context, nodes []*node, skip int) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(connecting)
	for i := range f.conns {
		if i != skip {
			g.Go(func() error { return f.connectOne(ctx, i, nodes[i%len(nodes)]) })
		}
	}
	return g.Wait()
}

func (f *fleet) connectOne(ctx context.Context, i int, to *node) (err error) {
	c := f.conns[i].Load()
	if !c.open() {
		first := i * f.o.PerConnection
		if c, err = dial(ctx, to.Endpoint, f.login, first, min(f.o.PerConnection, f.o.Devices-first), &f.tally); err != nil {
			f.tally.problem("attempts to open a connection failed", err.Error())
			return ctx.Err()
		}
		if old := f.conns[i].Swap(c); old != nil {
			old.close()
		}
	}
	for kind := range linksPerDevice {
		if err := c.attach(ctx, kind, func(device int) bool { return kind == telemetryLink || f.takesMethods(device) }); err != nil {
			return err
		}
	}
	return nil
}

// send lets the devices take turns at an even pace, until ctx ends. The pace does not depend on the
// hub's answers, and latency counts from when a message was due.
//
// By default the devices of a connection follow each other. Two fleets with the same total rate
// then cause the same number of network packets, and differ only in their number of devices.
func (f *fleet) send(ctx context.Context) {
	if f.o.Interval == 0 || f.o.Devices == 0 {
		return
	}
	turns := f.o.Devices
	if f.o.Scatter {
		turns = len(f.conns) * f.o.PerConnection
	}
	messages, gap := readings(), float64(f.o.Interval)/float64(turns)
	tick := time.NewTicker(sendEvery)
	defer tick.Stop()
	written := map[*connection]bool{}
	for start, next := time.Now(), int64(0); ctx.Err() == nil; <-tick.C {
		for end := min(int64(float64(time.Since(start))/gap), next+int64(turns)); next < end; next++ {
			device := int(next % int64(turns))
			if f.o.Scatter {
				device = device%len(f.conns)*f.o.PerConnection + device/len(f.conns)
			}
			if c := f.connectionOf(device); c != nil && device < f.o.Devices {
				c.send(device, messages[rand.IntN(len(messages))], start.Add(time.Duration(float64(next+1)*gap)))
				written[c] = true
			}
		}
		for c := range written {
			pause.Wake(c.wake)
		}
		clear(written)
	}
}

// readings returns encoded messages whose bodies have about 100 bytes. There are so many that
// compression rarely sees a message twice.
func readings() [][]byte {
	messages := make([][]byte, 8192)
	for i := range messages {
		messages[i] = reading("ok")
	}
	return messages
}

func reading(status string) []byte {
	body := fmt.Appendf(nil, `{"temperature":%.2f,"humidity":%.1f,"pressure":%.1f,"battery":%d,"uptime":%d,"status":%q}`,
		15+15*rand.Float64(), 30+40*rand.Float64(), 980+50*rand.Float64(), rand.IntN(100), rand.IntN(1e8), status)
	return (&codec.Message{Data: [][]byte{body}}).Append(nil)
}
