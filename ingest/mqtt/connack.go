package mqtt

import (
	"cmp"

	"github.com/gemello/gemello/device"
)

// commandWindow is how many commands the client takes before it has acknowledged one
// [MQTT-3.3.4-9].
func (c *connect) commandWindow() int {
	if c.props.has(propReceiveMaximum) {
		return min(maxUnacked, int(c.props.receiveMaximum))
	}
	return maxUnacked
}

// connack builds the answer to a CONNECT that was accepted.
func (c *connect) connack(dst []byte, present, generic bool, s *Server) []byte {
	l := &s.limits
	flags := byte(0)
	if present && !c.mqtt31 { // the byte is reserved in MQTT 3.1
		flags = 1
	}
	if c.level != level5 {
		return append(dst, typeConnack<<4, 2, flags, connAccepted)
	}
	props := append(make([]byte, 0, 64), propReceiveMaximum)
	props = appendU16(props, uint16(l.ReceiveMaximum))
	if !generic {
		props = append(props, propMaximumQoS, 1)
	}
	if c.clientID == "" { // only a generic client, a user or an applicant gets this far without one [MQTT-3.2.2-16]
		id := cmp.Or(c.assignedID, c.userName)
		props = append(appendU16(append(props, propAssignedClientID), uint16(len(id))), id...)
	}
	props = append(props, propMaximumPacket)
	if c.applicant {
		props = appendU32(props, maxApplicantPacket)
	} else {
		props = appendU32(props, uint32(s.packetLimit()))
	}
	if c.broker { // what CONNACK does not mention is available
		props = appendU16(append(props, propTopicAliasMax), maxAliases)
	} else {
		props = append(props, propSubscriptionIDs, 0, propSharedSubscripts, 0)
	}
	if granted := c.sessionExpiry(l); granted != c.props.sessionExpiry {
		props = append(props, propSessionExpiry)
		props = appendU32(props, granted)
	}
	if ka := c.grantedKeepAlive(); ka != int(c.keepAlive) {
		props = append(props, propServerKeepAlive)
		props = appendU16(props, uint16(ka))
	}
	dst = append(dst, typeConnack<<4)
	dst = appendVarint(dst, 2+len(appendVarint(nil, len(props)))+len(props))
	dst = append(dst, flags, codeSuccess)
	dst = appendVarint(dst, len(props))
	return append(dst, props...)
}

func appendRefusal(dst []byte, level byte, r *refusal) []byte {
	if level == level5 {
		return append(dst, typeConnack<<4, 3, 0, r.v5, 0)
	}
	return append(dst, typeConnack<<4, 2, 0, r.v3)
}

// sessionExpiry is how many seconds the session lives on after its connection;
// for ever for MQTT 3.1.1 without CleanSession.
func (c *connect) sessionExpiry(l *Limits) uint32 {
	if c.applicant {
		return 0
	}
	if c.level != level5 {
		if c.clean {
			return 0
		}
		return device.NeverExpires
	}
	return min(c.props.sessionExpiry, uint32(l.SessionExpiry.Seconds()))
}

// maxKeepAlive in seconds holds also for clients that ask for no keep-alive, or
// dead connections would pile up. 1.5 times this is 1767 s, the silence that
// the SDKs are used to.
const maxKeepAlive = 1178

func (c *connect) grantedKeepAlive() int {
	if c.keepAlive == 0 || c.keepAlive > maxKeepAlive {
		return maxKeepAlive
	}
	return int(c.keepAlive)
}
