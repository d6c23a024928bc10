package bridge

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	mqtt "github.com/eclipse/paho.mqtt.golang"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// retainedSilence ends the retained messages of a subscription, for which MQTT has no marker.
	retainedSilence = time.Second
	// maxRetainedBytes is the most that a hub can retain.
	maxRetainedBytes = 256 << 20
)

// Source is another broker, with the fields of [Options].
type Source struct{ Broker, CAFile, User, Password string }

// Retained returns the retained messages of another broker that match a filter. A payload of more than
// bus.MaxMessage bytes may be cut off, but still exceeds that size.
func Retained(ctx context.Context, from Source, filter string) ([]bus.Message, error) {
	c := &config{Options: Options{Broker: from.Broker, CAFile: from.CAFile, User: from.User, MaxBody: bus.MaxMessage}}
	if err := c.parseBroker(); err != nil {
		return nil, err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var mu sync.Mutex // guards all and size
	var all []bus.Message
	size := 0
	receive := func(_ mqtt.Client, m mqtt.Message) {
		mu.Lock()
		defer mu.Unlock()

		if size > maxRetainedBytes {
			fail(errors.New("the retained messages have more than 256 MiB; choose fewer topics"))
		} else if m.Retained() {
			all, size = append(all, bus.Message{Topic: m.Topic(), Payload: m.Payload()}), size+len(m.Topic())+len(m.Payload())
		}
	}

	client := &client311{config: c, clientID: "gemello" + rand.Text()[:16]}
	options := mqtt.NewClientOptions().SetDefaultPublishHandler(receive).SetConnectionLostHandler(func(_ mqtt.Client, err error) { fail(err) })
	if err := client.openWith(ctx, options, from.Password); err != nil {
		return nil, err
	}
	defer client.disconnect()

	// With a higher QoS, Mosquitto would queue the messages, and drop all but the first thousand.
	subscribing := client.paho.Subscribe(filter, 0, nil)
	if err := await(ctx, subscribing); err != nil {
		return nil, err
	}
	if subscribing.(*mqtt.SubscribeToken).Result()[filter] == subackFailure {
		return nil, fmt.Errorf("the broker rejected the subscription to %s; use a user that may read those topics", filter)
	}

	for seen := 0; pause.For(ctx, retainedSilence); {
		mu.Lock()
		soFar := all
		mu.Unlock()

		if len(soFar) == seen {
			return soFar, nil
		}
		seen = len(soFar)
	}
	return nil, context.Cause(ctx)
}
