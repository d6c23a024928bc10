package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// StormOptions describe a run in which a fleet connects all at once.
type StormOptions struct {
	Binary    string
	Dir       string // empty: the system's temporary directory
	Host      string // empty: 127.0.0.1
	Devices   int    // 0: 10,000
	RSA       bool   // the devices support only TLS 1.2 with RSA, which costs the node the most
	ServeArgs []string
}

const (
	slowDevices   = 20
	slowHandshake = 5 * time.Second
	probeInterval = 10 * time.Millisecond
	arrivalGap    = 200 * time.Microsecond // between two devices
	stormTimeout  = 5 * time.Minute
)

// Storm connects a fleet to a node at 5,000 devices a second, over MQTT with TLS. A few devices need five
// seconds for their handshake, and one device is already connected and keeps sending. Storm then
// restarts the node, and lets the fleet come back with its session tickets.
func Storm(ctx context.Context, o StormOptions, out io.Writer) error {
	orDefault(&o.Host, "127.0.0.1")
	orDefault(&o.Devices, 10_000)
	if o.Devices < slowDevices {
		return fmt.Errorf("bench storm: --devices must be at least %d", slowDevices)
	}
	node, err := StartNode(ctx, o.Binary, o.Dir, o.Host, o.ServeArgs...)
	if err != nil {
		return err
	}
	defer node.Close()
	clients, err := node.createDevices(ctx, "storm", o.Devices+1)
	if err != nil {
		return err
	}
	fleet := make([]stormDevice, o.Devices)
	for i := range fleet {
		config := node.tls.Clone()
		config.ClientSessionCache, config.CurvePreferences = tls.NewLRUClientSessionCache(1), []tls.CurveID{tls.CurveP256}
		if o.RSA {
			config.MaxVersion, config.CipherSuites = tls.VersionTLS12, []uint16{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256}
		}
		fleet[i] = stormDevice{&clients[i+1], config, i < slowDevices}
	}
	if err := (&storm{node: node}).run(ctx, "first", fleet, &clients[0], out); err != nil {
		return err
	}
	node.stop()
	if node, err = StartNodeIn(ctx, o.Binary, node.dir, o.Host, o.ServeArgs...); err != nil {
		return err
	}
	defer node.stop()
	return (&storm{node: node}).run(ctx, "restarted", fleet, &clients[0], out)
}

type stormDevice struct {
	client *mqttClient
	config *tls.Config
	slow   bool
}

// storm is one round of [Storm].
type storm struct {
	node *Node
	// computing is held by the device that uses the CPU. If all devices were runnable at once, the
	// probe would measure this process instead of the node.
	computing                     sync.Mutex
	retries, slowRetries, resumed atomic.Int64
}

func (s *storm) run(ctx context.Context, name string, fleet []stormDevice, prober *mqttClient, out io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, stormTimeout)
	defer cancel() // closes the connections
	if err := s.node.Rest(ctx); err != nil {
		return err
	}
	connected, err := s.node.dialIdle(ctx, prober, nil, true)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { connected.Close() })
	var fast, others errgroup.Group
	var over atomic.Bool
	var acks []time.Duration
	others.Go(func() (err error) {
		acks, err = probeAcks(ctx, connected, prober, &over)
		return err
	})
	began, cpu := time.Now(), s.node.CPU()
	for i, d := range fleet {
		group := &fast
		if d.slow {
			group = &others
		}
		group.Go(func() error { return s.connect(ctx, d) })
		time.Sleep(time.Until(began.Add(time.Duration(i) * arrivalGap)))
	}
	err = fast.Wait()
	took, cpu := time.Since(began), s.node.CPU()-cpu
	over.Store(true)
	if err := errors.Join(err, others.Wait()); err != nil {
		return err
	}
	slices.Sort(acks)
	n, ms := float64(len(fleet)), func(percent int) float64 { return acks[(len(acks)-1)*percent/100].Seconds() * 1e3 }
	report(out, "Storm/"+name, int64(len(fleet)), n/took.Seconds(), "connects/s", float64(cpu.Microseconds())/n, "cpu-us/connect",
		float64(s.resumed.Load()), "resumed", float64(s.retries.Load()), "retries", float64(s.slowRetries.Load()), "slow-retries",
		ms(50), "ack-p50-ms", ms(99), "ack-p99-ms", ms(100), "ack-max-ms")
	return nil
}

// probeAcks sends one message after the other until over is set, and returns how long each PUBACK took.
func probeAcks(ctx context.Context, nc net.Conn, c *mqttClient, over *atomic.Bool) (acks []time.Duration, err error) {
	packet := Publish(c.topic, 1, []byte(`{"temperature":21.5}`))
	for len(acks) == 0 || !over.Load() {
		began := time.Now()
		if _, err = nc.Write(packet); err == nil {
			_, err = io.ReadFull(nc, make([]byte, 4))
		}
		acks = append(acks, time.Since(began))
		if err := errors.Join(err, sleep(ctx, probeInterval)); err != nil {
			return nil, fmt.Errorf("the connected device cannot send: %w", err)
		}
	}
	return acks, nil
}

// connect tries until the device is connected, with a growing random pause as Azure's SDKs make.
func (s *storm) connect(ctx context.Context, d stormDevice) error {
	for pause := time.Second; ; pause = min(2*pause, 4*time.Second) {
		err := s.try(ctx, d)
		if err == nil {
			return nil
		}
		if s.retries.Add(1); d.slow {
			s.slowRetries.Add(1)
		}
		if sleep(ctx, pause/2+rand.N(pause)) != nil {
			return fmt.Errorf("cannot connect device %s: %w", d.client.id, err)
		}
	}
}

func (s *storm) try(ctx context.Context, d stormDevice) error {
	nc, err := (&net.Dialer{Timeout: 30 * time.Second}).DialContext(ctx, "tcp", s.node.mqtts)
	if err != nil {
		return err
	}
	secure := tls.Client(&stormConn{nc, &s.computing, d.slow}, d.config)
	s.computing.Lock()
	defer s.computing.Unlock()
	if err := subscribeIdle(secure, d.client, nil); err != nil {
		nc.Close()
		return err
	}
	if secure.ConnectionState().DidResume {
		s.resumed.Add(1)
	}
	context.AfterFunc(ctx, func() { nc.Close() })
	return nil
}

// stormConn lets other devices compute while its own device waits for the node.
type stormConn struct {
	net.Conn
	computing *sync.Mutex
	slow      bool // the device has yet to spend slowHandshake on the node's first answer
}

func (c *stormConn) Read(p []byte) (int, error) {
	c.computing.Unlock()
	defer c.computing.Lock()
	n, err := c.Conn.Read(p)
	if c.slow && err == nil {
		c.slow = false
		time.Sleep(slowHandshake)
	}
	return n, err
}
