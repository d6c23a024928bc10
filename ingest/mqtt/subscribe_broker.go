package mqtt

import (
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// Filters that the broker refuses. Their connection lives on.
var (
	errInvalidFilter        = &violation{ingest.ReasonProtocol, codeTopicFilter, "invalid_filter"}
	errTooManySubscriptions = &violation{ingest.ReasonTooLarge, codeQuota, "too_many_subscriptions"}
)

var errSharedNoLocal = &violation{ingest.ReasonProtocol, codeProtocol, "shared_no_local"} // [MQTT-3.8.3-4]

var errAzureFilter = errors.New("the filter follows the conventions of Azure IoT Hub, whose topics users cannot subscribe to; read telemetry from the built-in endpoint, or publish it with an MQTT sink")

// The bits of a subscription's options.
const (
	optionNoLocal           = 1 << 2
	optionRetainAsPublished = 1 << 3
	retainHandlingShift     = 4
)

// isForBroker reports whether a filter is a subscription in the broker. The error says why the filter is
// refused.
//
// A filter such as devices/ID/# takes in both Azure's topics and generic ones. Azure's SDKs send such
// filters, so they lead to the broker only after a generic sign-in.
func (c *conn) isForBroker(filter string) (bool, error) {
	switch azure := mqtttopic.IsAzure(filter); {
	case azure && c.isUser():
		return false, errAzureFilter
	case azure:
		return false, nil
	}
	_, _, invalid := mqtttopic.CutShare(filter)
	if !c.isUser() && strings.HasPrefix(filter, "devices/") {
		if _, refused := c.id.parseFilter(filter); refused == nil {
			return invalid == nil && c.member != nil && c.member.generic, nil
		}
	}
	return invalid == nil, invalid
}

// subscribeInBroker passes the generic filters to the broker, and marks each as granted or refused. If
// paused is true, the caller must resume the deliveries after its SUBACK.
func (c *conn) subscribeInBroker(all []filterRequest, subscriptionID uint32) (paused bool, err error) {
	if c.s.broker == nil {
		return false, nil
	}
	told := false // a packet is one entry in the list of refusals
	refuse := func(r *filterRequest, why error) {
		if r.refused = filterViolation(why); !told {
			told = true
			c.tellRefusedFilter(r.filter, why)
		}
	}
	var wanted []bus.Subscription
	var requests []*filterRequest // of wanted
	for i := range all {
		r := &all[i]
		s := bus.Subscription{
			Filter: r.filter, ID: subscriptionID, QoS: r.qos(), NoLocal: r.options&optionNoLocal != 0,
			RetainAsPublished: r.options&optionRetainAsPublished != 0, RetainHandling: r.options >> retainHandlingShift,
		}
		switch ok, why := c.isForBroker(r.filter); {
		case why != nil:
			refuse(r, why)
		case ok && s.NoLocal && strings.HasPrefix(r.filter, "$share/"):
			return false, c.withDetail(errSharedNoLocal, []byte(r.filter))
		case ok:
			wanted, requests = append(wanted, c.withBridgeOptions(s)), append(requests, r)
		}
	}
	if len(wanted) == 0 {
		return false, nil
	}
	if err := c.ensureJoined(); err != nil {
		return false, err
	}
	refused, err := c.member.session.Subscribe(wanted)
	if err != nil {
		return false, c.withDetail(errHubBusy, []byte(err.Error()))
	}
	for i, r := range requests {
		if r.inBroker = refused[i] == nil; !r.inBroker {
			refuse(r, refused[i])
		}
	}
	return true, nil
}

// filterViolation classifies the reason why a filter is refused.
func filterViolation(why error) *violation {
	switch {
	case errors.Is(why, errAzureFilter):
		return errForeignFilter
	case errors.Is(why, bus.ErrQuota):
		return errTooManySubscriptions
	}
	return errInvalidFilter
}

func (c *conn) tellRefusedFilter(filter string, why error) {
	c.s.tellRefused(c, filterViolation(why).label, deniedf("subscribe", `the subscription to "%s" was refused: %v`, visible(filter), why))
}

// storedBrokerSubscriptions returns the subscriptions in the hub's half of a device's session that belong
// in the broker too. The hub keeps no options and no QoS above 1.
func (c *conn) storedBrokerSubscriptions() (all []bus.Subscription) {
	const noRetainedMessages = 2
	for stored := range c.subs.filters().All() {
		if ok, _ := c.isForBroker(stored.Filter); !ok {
			continue
		}
		s := bus.Subscription{Filter: stored.Filter, ID: stored.ID, RetainHandling: noRetainedMessages}
		if stored.Acked {
			s.QoS = 1
		}
		all = append(all, c.withBridgeOptions(s))
	}
	return all
}

// addMissingSubscriptions gives a resumed session in the broker those of the stored subscriptions that
// the device has made on a node without a broker. It lists the first that the broker refuses.
func (c *conn) addMissingSubscriptions(stored []bus.Subscription) error {
	session := c.brokerSession()
	missing := slices.DeleteFunc(stored, func(s bus.Subscription) bool { return session.Subscribed(s.Filter) })
	if len(missing) == 0 {
		return nil
	}
	refused, err := session.Subscribe(missing)
	if i := slices.IndexFunc(refused, func(why error) bool { return why != nil }); i >= 0 {
		c.tellRefusedFilter(missing[i].Filter, refused[i])
	}
	return err
}

// unsubscribeInBroker removes the generic filters from the broker, and marks those that it had.
func (c *conn) unsubscribeInBroker(all []filterRequest) error {
	session := c.brokerSession()
	if session == nil {
		return nil
	}
	var filters []string
	var requests []*filterRequest // of filters
	for i := range all {
		if ok, _ := c.isForBroker(all[i].filter); ok { // nobody can have subscribed to an invalid filter
			filters, requests = append(filters, all[i].filter), append(requests, &all[i])
		}
	}
	if len(filters) == 0 {
		return nil
	}
	existed, err := session.Unsubscribe(filters)
	if err != nil {
		return c.withDetail(errHubBusy, []byte(err.Error()))
	}
	for i, r := range requests {
		r.inBroker = existed[i]
	}
	return nil
}
