package devices

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

const (
	keepAlive  = 60 // seconds
	receiveMax = 8  // messages from the hub; the library reserves room for each
	minBackoff = 500 * time.Millisecond
	maxBackoff = 30 * time.Second
)

// client is the connection of a device that has signed in. It answers methods by itself.
type client interface {
	// publish returns when the hub has acknowledged.
	publish(ctx context.Context, reading []byte) error
	// sendTwinRequest asks for the twin if patch is nil, and otherwise patches the reported
	// properties. The response goes to the device's installer.
	sendTwinRequest(ctx context.Context, requestID string, patch []byte) error
	// done is closed when the connection has ended.
	done() <-chan struct{}
	// close says goodbye and waits for done.
	close()
}

// simulated is one device. Its fields belong to the goroutine that connects it
// and afterwards to the one that sends.
type simulated struct {
	fleet  *fleet
	id     string
	key    credential.Key
	policy string // signs with this policy's key; empty: the device's own
	due    chan struct{}
	sky    *weather
	seq    int64
	delay  *delayer // nil: readings are sent at once
	// firmware is the version that a thermostat reports until another version is desired or installed.
	firmware  string
	installer *installer
	client    client          // nil: not connected
	lives     context.Context // ends with the connection
}

func newSimulated(f *fleet, number int, id string, key credential.Key, policy string) *simulated {
	d := &simulated{fleet: f, id: id, key: key, policy: policy, due: make(chan struct{}, maxDue), sky: newWeather(number), installer: newInstaller(f)}
	d.sky.site = f.o.siteOf(number)
	if f.o.Leaks {
		d.sky.leak = newLeak(number, f.o.Devices)
	}
	if f.o.Thermostats {
		d.delay, d.firmware = newDelayer(number), "1.4.2"
		if number%7 == 0 {
			d.firmware = oldFirmware // so that there is something to find and update
		}
	}
	return d
}

// connect opens the device's connection; ctx bounds the attempt only.
func (d *simulated) connect(ctx context.Context) error {
	o := d.fleet.o
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	addr, err := o.address()
	if err != nil {
		return err
	}
	dialer := &tls.Dialer{NetDialer: &net.Dialer{}, Config: o.TLS}
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return fmt.Errorf("cannot connect to the hub over %s at %s: %w", strings.ToUpper(o.Protocol), addr, err)
	}
	signIn := d.signInMQTT
	if o.Protocol == AMQP {
		signIn = d.signInAMQP
	}
	client, err := signIn(ctx, conn)
	if err != nil {
		conn.Close()
		return fmt.Errorf("cannot connect device %s: %w", d.id, err)
	}
	lives, lost := context.WithCancel(context.Background())
	go func() {
		<-client.done()
		lost()
	}()
	d.client, d.lives = client, lives
	d.fleet.connected.Add(1)
	return nil
}

// address is where to connect next.
func (o *Options) address() (string, error) {
	if o.Protocol == AMQP {
		return o.AMQP, nil
	}
	if o.Through == nil {
		return o.MQTT, nil
	}
	all := o.Through()
	if len(all) == 0 {
		return "", errors.New("no node of the hub accepts MQTT connections at the moment")
	}
	return all[rand.N(len(all))], nil
}

// password is a SAS token for the device (azure-iot-wire 1.2).
func (d *simulated) password(o *Options) string {
	if o.Connection.Signature != "" {
		return o.Connection.Signature
	}
	return credential.Sign(o.Connection.HostName+"/devices/"+d.id, o.Now().Add(tokenLife), d.key, d.policy)
}

// send sends what is due until ctx ends, and connects again after a loss.
func (d *simulated) send(ctx context.Context) {
	for d.client != nil || d.reconnect(ctx) {
		err := d.sendOn(ctx, d.client.done())
		if ctx.Err() != nil {
			return
		}
		d.drop(err)
	}
}

// sendOn sends what is due until ctx ends or the connection is lost.
func (d *simulated) sendOn(ctx context.Context, lost <-chan struct{}) error {
	// The library waits its whole time for acknowledgements that a lost connection can't
	// bring.
	connected, end := context.WithCancel(ctx)
	var installs sync.WaitGroup
	defer installs.Wait()
	defer end()
	installs.Go(func() { d.installer.run(connected, d.client) })
	go func() {
		defer end()
		select {
		case <-lost:
		case <-connected.Done():
		}
	}()
	for {
		select {
		case <-connected.Done():
			return errors.New("the hub closed the connection")
		case <-d.due:
			if connected.Err() != nil {
				continue // both were ready
			}
			if err := d.publish(connected); err != nil {
				if ctx.Err() == nil {
					d.fleet.failed.Add(1)
				}
				return err
			}
		}
	}
}

// nextReadings takes a reading, and returns the readings to send now.
func (d *simulated) nextReadings(now time.Time) [][]byte {
	d.seq++
	reading := d.sky.appendReading(make([]byte, 0, 128), d.id, d.seq, now)
	// A reading that was delayed across the start or end of a leak would raise its alarm twice.
	nearLeak := d.sky.leak.covers(d.seq-1) || d.sky.leak.covers(d.seq+1)
	if d.delay == nil || nearLeak && d.delay.held == nil {
		return [][]byte{reading}
	}
	return d.delay.pass(reading)
}

// publish takes a reading, sends it unless it is delayed, and waits for the acknowledgement.
func (d *simulated) publish(ctx context.Context) error {
	// The library goes on waiting for the answer to what it sends while the connection ends.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(d.lives, cancel)()
	for _, reading := range d.nextReadings(d.fleet.o.Now()) {
		if err := d.client.publish(ctx, reading); err != nil {
			return err
		}
		d.fleet.acked.Add(1)
	}
	return nil
}

// drop gives a broken connection up.
func (d *simulated) drop(err error) {
	d.fleet.o.Logger.Debug("simulated device lost its connection", "error", err)
	d.fleet.connected.Add(-1)
	d.close()
}

// reconnect tries until it is connected; false: ctx has ended.
func (d *simulated) reconnect(ctx context.Context) bool {
	retry := pause.Backoff{First: minBackoff, Max: maxBackoff}
	for retry.Wait(ctx) {
		err := d.connect(ctx)
		if err == nil {
			d.fleet.reconnects.Add(1)
			return true
		}
		if ctx.Err() == nil {
			d.fleet.o.Logger.Debug("simulated device cannot connect", "device", d.id, "error", err)
		}
	}
	return false
}

// close says goodbye and waits until the client's goroutines are gone.
func (d *simulated) close() {
	if d.client == nil {
		return
	}
	d.client.close()
	d.client = nil
}
