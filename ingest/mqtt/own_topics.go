package mqtt

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// This file keeps a device's generic subscriptions, by which it receives commands and method calls
// that have an MQTT topic. They are an entry of subscriptions.prefixes, so a connection without them
// pays nothing, and a persistent session stores them with its other subscriptions.

// filterGeneric is the kind whose "prefix" is the mqtttopic.Set of the generic subscriptions.
const filterGeneric = filterMethod + 1

var errTooManyFilters = &violation{ingest.ReasonTooLarge, codeQuota, "too_many_filters"}

func (s *subscriptions) filters() mqtttopic.Set { return mqtttopic.Set(s.prefixes[filterGeneric]) }

func (s *subscriptions) setFilters(filters mqtttopic.Set) {
	if filters == "" {
		s.remove(filterGeneric)
		return
	}
	s.add(filterGeneric, 1, string(filters), "")
}

// removeFilter removes a generic subscription, and reports whether it existed.
func (s *subscriptions) removeFilter(filter string) bool {
	rest, found := s.filters().Without(filter)
	s.setFilters(rest)
	return found
}

// noteFilter adds a granted filter to the generic subscriptions, unless it is one of Azure's. A filter
// above the limit stays granted, because some firmware disconnects when a subscription is refused.
func (c *conn) noteFilter(to *subscriptions, filter string, qos byte, id uint32) {
	if !c.s.generic || !c.id.isGeneric(filter) {
		return
	}
	filters, ok := to.filters().With(mqtttopic.Subscription{Filter: filter, ID: id, Acked: qos > 0})
	if !ok {
		c.s.metrics.refuse(errTooManyFilters.label)
		c.logRefusal("an mqtt subscription will receive no cloud-to-device messages because the device has too many topic filters; use wildcards", errTooManyFilters, filter)
		return
	}
	to.setFilters(filters)
}

// isGeneric reports whether a filter is valid and is meant for topics outside Azure's conventions.
// devices/ID/# is meant for both kinds of topic, but devices/ID/modules/ID/# is what Azure's SDKs send.
func (id identity) isGeneric(filter string) bool {
	if _, _, err := mqtttopic.CutShare(filter); err != nil || mqtttopic.IsAzure(filter) {
		return false
	}
	wants, _ := id.parseFilter(filter)
	return len(wants) == 0 || strings.Count(filter, "/") < 3
}

// announceFilters tells the hub the generic subscriptions. Only the reader may call it.
func (c *conn) announceFilters() {
	if link, ok := c.link.(ingest.TopicLink); ok && c.s.generic {
		link.Filters(c.subs.filters())
	}
}

// topicPublish is a PUBLISH on a generic topic for this device alone.
type topicPublish struct {
	topic string
	props []byte // of MQTT 5, encoded but without their length
	body  []byte
	acked bool // a matching subscription has a QoS above 0
}

// matchLocked completes a PUBLISH from the subscriptions that match its topic. It returns false if
// none does.
func (c *conn) matchLocked(p *topicPublish) bool {
	matches := c.subs.filters().Match(p.topic)
	p.acked = slices.ContainsFunc(matches, func(s mqtttopic.Subscription) bool { return s.Acked })
	for _, s := range matches {
		if s.ID != 0 {
			p.props = appendVarint(append(p.props, propSubscriptionID), int(s.ID))
		}
	}
	return len(matches) > 0
}

// packet encodes the PUBLISH, with QoS 0 if id is 0.
func (p *topicPublish) packet(level byte, id uint16, dup bool) []byte {
	first, head := byte(typePublish<<4), appendSized(nil, p.topic)
	if id != 0 {
		first, head = first|2, appendU16(head, id)
		if dup {
			first |= 8
		}
	}
	if level == level5 {
		head = append(appendVarint(head, len(p.props)), p.props...)
	}
	return slices.Concat(appendVarint([]byte{first}, len(head)+len(p.body)), head, p.body)
}

// appendSized appends a string or binary value with its length.
func appendSized(dst []byte, s string) []byte { return append(appendU16(dst, uint16(len(s))), s...) }
