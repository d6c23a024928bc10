package mqtt

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// This file holds what Options.Generic adds for off-the-shelf devices, which can neither choose
// their topics nor compute a SAS token. The identity of a connection always comes from its
// sign-in, and a generic topic is only a property, so no topic can name another device.

// topicProperty is the application property that holds a generic topic.
const topicProperty = "topic"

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
		return ingest.Credentials{}, refuseUnencrypted.withCause("a device can sign in with its ID and key only over TLS; connect to the port of listeners.mqtts, and replace the key if it was sent over an untrusted network")
	case !validID(c.userName):
		return ingest.Credentials{}, refuseUserName.withCause("the MQTT user name %s is not a valid device ID; use the device ID as the user name and the device's key as the password", id)
	}
	return ingest.Credentials{DeviceID: c.userName, Key: c.password}, nil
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
	bag, size, err := genericBag(topic, p.body, p.retain, p.props, nil)
	if err != nil {
		return c.refuseBag(err, p)
	}
	return c.store(bag, size, p)
}

// genericBag is buildBag for a message with a generic topic. It drops a user property that could be
// mistaken for the topic, and marks a JSON body as JSON so that routes can filter on $body.
func genericBag(topic string, body []byte, retain bool, p *properties, extra []ingest.Property) (bag string, size int, err error) {
	var given properties
	if p != nil {
		given = *p
		given.user = slices.DeleteFunc(slices.Clone(p.user), func(u ingest.Property) bool { return strings.EqualFold(u.Key, topicProperty) })
	}
	extra = append(jsonProperties(body, &given), extra...)
	raw := ingest.AppendBag(nil, ingest.Property{Key: topicProperty, Value: topic})
	return buildBag(string(raw), retain, &given, extra)
}

// jsonProperties returns the content type and encoding to add to a message whose body is a JSON
// object or array in UTF-8. What the client says about its own message is never overridden.
func jsonProperties(body []byte, given *properties) []ingest.Property {
	const contentType = "application/json"
	typed := given.has(propContentType)
	if typed && !strings.EqualFold(string(given.contentType), contentType) ||
		slices.ContainsFunc(given.user, func(u ingest.Property) bool { return u.Key == "$.ct" || u.Key == "$.ce" }) {
		return nil
	}
	text := bytes.TrimLeft(device.JSONText(body), " \t\r\n")
	if len(text) == 0 || text[0] != '{' && text[0] != '[' || !utf8.Valid(text) || !json.Valid(text) {
		return nil
	}
	both := []ingest.Property{{Key: "$.ct", Value: contentType}, {Key: "$.ce", Value: "utf-8"}}
	if typed {
		return both[1:]
	}
	return both
}

// parseFilter is identity.parseFilter, but with Options.Generic it also grants filters outside
// Azure's topics (see noteFilter). Firmware subscribes to its own command topics, and
// some of it disconnects when a subscription is rejected.
func (c *conn) parseFilter(filter string) ([]filterMatch, *violation) {
	wants, refused := c.id.parseFilter(filter)
	if refused != nil && refused != errSharedFilter && c.s.generic && !mqtttopic.IsAzure(filter) {
		return nil, nil
	}
	return wants, refused
}
