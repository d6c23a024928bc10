package mqtt

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// This file holds what Options.Generic adds for off-the-shelf devices, which can neither choose
// their topics nor compute a SAS token. The identity of a connection always comes from its
// sign-in, and a generic topic is only a property, unless an admin's sensor rule maps it to a sensor.

// looksGeneric reports whether a client tries to sign in with a bare device ID. An Azure user name
// always has a slash after its host, and an ID never has one. A client that sends a token, or sends
// no password to a hub without the setting, has more likely got Azure's user name wrong.
func (c *connect) looksGeneric(enabled bool) bool {
	bare := c.userName != "" && !strings.Contains(c.userName, "/")
	return bare && !credential.IsToken(c.password) && (enabled || c.password != "")
}

// identifyGeneric returns the credentials of a client whose user name is its device ID. The client
// ID is ignored, because firmware often derives it from a MAC address or leaves it empty.
func (c *connect) identifyGeneric(enabled, encrypted bool) (ingest.Credentials, error) {
	id := visible(c.userName)
	switch {
	case !enabled:
		return ingest.Credentials{}, refuseUserName.withCause("the MQTT user name %s must have the form HOST/%[1]s/?api-version=2021-04-12; to let devices sign in with their ID and key, set mqtt.generic: true", id)
	case !encrypted:
		return ingest.Credentials{}, refuseUnencrypted.withCause("a device can sign in with its ID and key only over TLS; connect to the port of listeners.mqtts, or set mqtt.passwords_without_tls: true on a trusted network; replace the key if it was sent over an untrusted network")
	case !validID(c.userName):
		return ingest.Credentials{}, refuseUserName.withCause("the MQTT user name %s is not a valid device ID; use the device ID as the user name and the device's key as the password", id)
	}
	return ingest.Credentials{DeviceID: c.userName, Key: c.password}, nil
}

// nameByCertificate makes a generic sign-in of a CONNECT without a user name and a password. The device ID
// is the common name of the client's certificate, as it must be for a certificate that a CA vouches for.
// If the common name is no device ID, the client ID names the device.
func (c *connect) nameByCertificate(chain []*x509.Certificate) {
	if c.userName != "" || c.password != "" || len(chain) == 0 {
		return
	}
	for _, name := range [...]string{chain[0].Subject.CommonName, c.clientID} {
		if validID(name) {
			c.userName, c.generic = name, true
			return
		}
	}
}

// publishOther handles a PUBLISH to a topic that is none of the connection's own Azure topics.
func (c *conn) publishOther(kind topicKind, p publication) error {
	topic := string(p.topic)
	switch azure := mqtttopic.IsAzure(topic); {
	case azure && kind == topicForeign:
		return c.withDetail(errForeignTopic, p.topic)
	case azure:
		return c.withDetail(errUnknownTopic, p.topic)
	case !c.s.generic:
		return c.withDetail(errGenericTopic, p.topic)
	}
	c.noteResponse(topic, p)
	msg, size, err := c.id.genericTelemetry(topic, p, c.s.wrapValues, nil)
	switch {
	case errors.Is(err, ingest.ErrTooLarge):
		return c.dropAndClear(errTopicSize, p, fmt.Sprintf("its topic and properties have more than %d KiB; send fewer or shorter properties", ingest.MaxBag>>10))
	case err != nil:
		return c.refuse(errBag, p)
	}
	shared, ok, err := c.forSubscribers(p)
	if err != nil {
		return err
	}
	if size := len(shared.Payload) + len(shared.Properties); !c.s.maxMessage.Allows(size) {
		return c.dropOversized(errMessageSize, p, size)
	}
	if c.replay != nil && ok && c.isRepeat(shared, p) {
		return c.shareAlone(shared, p, codeSuccess)
	}
	if p.clearsRetained() {
		if !ok {
			return c.acknowledge(p, codeSuccess)
		}
		return c.shareAlone(shared, p, codeSuccess)
	}
	size += len(msg.Body)
	if size > ingest.MaxMessage {
		if !ok {
			return c.drop(errMessageSize, p, tooLarge(size, ingest.MaxMessage))
		}
		c.s.tellRefused(c, errMessageSize.label, deniedf("publish", `the message on the topic "%s" reaches its subscribers, but is not stored as telemetry: %s`, visible(topic), tooLarge(size, ingest.MaxMessage)))
		return c.shareAlone(shared, p, codeSuccess)
	}
	g, err := c.store(msg, p)
	if err == nil && g.mapped {
		g.published = append(g.published, p.generic(topic))
	}
	if err == nil && ok {
		g.share(shared)
	}
	return err
}

// clearsRetained reports whether a message only clears the retained message of its topic, and thus is no reading.
func (p *publication) clearsRetained() bool { return p.retain && len(p.body) == 0 }

// genericTelemetry returns the telemetry for a message with a generic topic, and what its bag counts for
// in ingest.MessageSize. If wrap is set, a bare value becomes a JSON object, unless the object would be
// too large.
func (id identity) genericTelemetry(topic string, p publication, wrap bool, extra []ingest.Property) (m ingest.Message, size int, err error) {
	t, err := mapping.Converter{WrapValues: wrap}.Convert(p.generic(topic), mapping.Match{Name: id.device})
	size = t.Size - len(t.Body)
	if err == nil && len(extra) > 0 {
		t.Bag, size, err = buildBag(t.Bag, false, nil, extra)
	}
	return t.Message, size, err
}

// generic returns the message as package mapping takes it. The payload is not copied.
func (p publication) generic(topic string) mapping.Publication {
	g := mapping.Publication{Topic: topic, Payload: p.body, Retain: p.retain}
	if p.props != nil {
		g.ContentType, g.Properties = string(p.props.contentType), p.props.user
		if p.props.has(propCorrelation) {
			g.Properties = append([]ingest.Property{{Key: "$.cid", Value: p.props.correlationID()}}, g.Properties...)
		}
	}
	return g
}

// parseFilter is identity.parseFilter, but with Options.Generic it also grants filters outside
// Azure's topics (see noteFilter). Firmware subscribes to its own command topics, and
// some of it disconnects when a subscription is rejected.
func (c *conn) parseFilter(filter string) ([]filterMatch, *violation) {
	wants, refused := c.id.parseFilter(filter)
	if refused != nil && (refused != errSharedFilter || c.s.broker != nil) && c.s.generic && !mqtttopic.IsAzure(filter) {
		return nil, nil
	}
	return wants, refused
}
