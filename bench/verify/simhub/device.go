package simhub

import (
	"context"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// maxUnacknowledged limits the messages of a device that wait for their PUBACK.
	maxUnacknowledged = 4
	// ackTimeout is how long a device waits for a PUBACK before it leaves a node that may be frozen.
	ackTimeout = time.Second
)

// Device is a device or a module that sends messages over plain MQTT. The hub needs --listeners.mqtt.
type Device struct {
	hub      *Hub
	name     string
	key      credential.Key
	password string
}

// Message is a message of a [Device]. Acknowledged is called if the hub acknowledges the message.
type Message struct {
	Bag, Body    string
	Acknowledged func()
}

// Script says what a device sends.
type Script struct {
	// Random chooses the nodes. Send and the functions below are its only users.
	Random *rand.Rand
	// Pause returns the time before the next message.
	Pause func() time.Duration
	// Next returns the next message, or false if the device falls silent for good.
	Next func() (Message, bool)
}

// CreateDevice creates a device, or a module if the name has the form DEVICE/MODULE.
func (h *Hub) CreateDevice(ctx context.Context, name string) (*Device, error) {
	id, module, _ := strings.Cut(name, "/")
	path, identity := "/devices/"+id, map[string]string{"deviceId": id}
	if module != "" {
		path, identity["moduleId"] = path+"/modules/"+module, module
	}
	var created struct {
		Authentication struct{ SymmetricKey struct{ PrimaryKey string } }
	}
	if err := h.Call(ctx, http.MethodPut, path, nil, identity, &created); err != nil {
		return nil, err
	}
	key, err := credential.ParseKey(created.Authentication.SymmetricKey.PrimaryKey)
	return &Device{hub: h, name: name, key: key, password: created.Authentication.SymmetricKey.PrimaryKey}, err
}

// Password returns the device's key as the password of a generic MQTT client.
func (d *Device) Password() string { return d.password }

// Send sends messages until ctx or the script ends, and connects to any ready node after each failure.
func (d *Device) Send(ctx context.Context, s Script) {
	for ended := false; !ended && pause.For(ctx, 50*time.Millisecond); {
		address, err := d.hub.Address("mqtt", s.Random.IntN)
		if err != nil {
			continue
		}
		if p, err := verify.DialPublisher(ctx, address, d.hub.Host, d.name, d.key); err == nil {
			ended = sendOn(ctx, p, s)
			p.Close()
		}
	}
}

// sendOn sends messages on one connection, and reports whether the script has ended.
func sendOn(ctx context.Context, p *verify.Publisher, s Script) bool {
	waiting := make(chan struct{}, maxUnacknowledged)
	for pause.For(ctx, s.Pause()) {
		select {
		case <-p.Done():
			return false
		default:
		}
		select {
		case waiting <- struct{}{}:
		case <-p.Done():
			return false
		case <-time.After(ackTimeout):
			return false
		}
		m, ok := s.Next()
		if !ok {
			return true
		}
		acknowledged := func() {
			m.Acknowledged()
			<-waiting
		}
		if p.PublishWith(m.Bag, []byte(m.Body), acknowledged) != nil {
			return false
		}
	}
	return false
}
