package mqtt

import (
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// connect is a decoded CONNECT.
type connect struct {
	level       byte // level311 also stands for MQTT 3.1, whose packets have the same form
	mqtt31      bool
	bridge      bool // the level has bridgeBit
	clean       bool
	keepAlive   uint16 // seconds, 0 is none
	clientID    string
	userName    string
	hasUser     bool
	generic     bool   // the user name is a bare device ID
	applicant   bool   // the client registers, and gets no session
	broker      bool   // the client can publish and subscribe
	assignedID  string // the client ID that a user gets if it has sent none
	password    string
	props       properties
	hasWill     bool
	willTopic   []byte
	willPayload []byte
	willQoS     byte
	willRetain  bool
	willProps   properties
}

// decodeConnect reads the body of a CONNECT. The error is a *refusal when there
// is something to answer (c.level is set) and a *violation when there is not.
// MQTT 3.1 and the levels of a bridge are accepted only if generic is set.
func decodeConnect(b []byte, generic bool) (c connect, err error) {
	d := decoder{b: b}
	name := d.text()
	c.level = d.u8()
	if generic && (c.level == bridgeBit|level31 || c.level == bridgeBit|level311) {
		c.level, c.bridge = c.level&^bridgeBit, true
	}
	switch {
	case d.bad:
		return c, errMalformed
	case string(name) == "MQIsdp" && c.level == level31 && generic:
		c.level, c.mqtt31 = level311, true
	case string(name) == "MQIsdp" && c.level == level31:
		c.level, c.clientID = level311, d.clientOfLevel311()
		return c, refuseLevel.withCause("MQTT 3.1 is not enabled; use MQTT 3.1.1 or 5, or set mqtt.generic: true")
	case string(name) == "MQIsdp":
		said := c.level
		c.level, c.clientID = level311, d.clientOfLevel311()
		return c, refuseLevel.withCause("MQTT 3.1 with protocol level %#x is not supported; use MQTT 3.1.1 or 5", said)
	case string(name) != "MQTT":
		return c, errMalformed
	case c.level != level311 && c.level != level5:
		said := c.level
		// The answer has the form that the client reads. A bridge sets the first bit of
		// its level, and tries again without when it is told that the level is wrong.
		if said&^bridgeBit >= level5 {
			c.level = level5
		} else {
			c.level, c.clientID = level311, d.clientOfLevel311()
		}
		return c, refuseLevel.withCause("MQTT protocol level %#x is not supported; use 4 (MQTT 3.1.1) or 5 (MQTT 5)", said)
	}
	flags := d.u8()
	c.keepAlive = d.u16()
	if d.bad || flags&1 != 0 {
		return c, errMalformed
	}
	if c.level == level5 {
		if c.props, err = d.properties(propsOf(typeConnect)); err != nil {
			return c, err
		}
		if c.props.has(propAuthData) && !c.props.has(propAuthMethod) {
			return c, errProtocol
		}
	}
	c.clean = flags&0x02 != 0
	c.clientID = string(d.text())
	if err := c.decodeWill(&d, flags); err != nil {
		return c, err
	}
	c.hasUser = flags&0x80 != 0
	if c.hasUser {
		c.userName = string(d.text())
	}
	if flags&0x40 != 0 {
		if !c.hasUser && c.level == level311 {
			return c, errMalformed
		}
		c.password = string(d.bytes())
	}
	if d.bad || len(d.b) > 0 {
		return c, errMalformed
	}
	c.generic = c.looksGeneric(generic)
	if c.props.has(propAuthMethod) {
		return c, refuseAuthMethod.withCause("MQTT 5 enhanced authentication is not supported; use a SAS token or a certificate")
	}
	return c, nil
}

// clientOfLevel311 reads on to the client id, for the log: up to there 3.1 is the same.
func (d *decoder) clientOfLevel311() string {
	d.u8()
	d.u16()
	return string(d.bytes())
}

func (c *connect) decodeWill(d *decoder, flags byte) (err error) {
	qos := flags >> 3 & 3
	if c.hasWill = flags&0x04 != 0; !c.hasWill {
		if flags&0x38 != 0 {
			return errMalformed
		}
		return nil
	}
	if qos == 3 {
		return errMalformed
	}
	if c.level == level5 {
		if c.willProps, err = d.properties(propsOfWill()); err != nil {
			return err
		}
	}
	c.willTopic = d.text()
	c.willPayload = d.bytes()
	c.willQoS, c.willRetain = qos, flags&0x20 != 0
	return nil
}

// identify derives whom the client claims to be. With an Azure user name, the client
// id is the authority, and the user name must agree with it.
func (c *connect) identify(generic, encrypted bool) (ingest.Credentials, error) {
	if c.generic {
		return c.identifyGeneric(generic, encrypted)
	}
	if generic && c.userName == "" {
		return ingest.Credentials{}, refuseUserName.withCause("the MQTT user name is missing; use the device ID as the user name and the device's key as the password")
	}
	var cred ingest.Credentials
	var module bool
	cred.DeviceID, cred.ModuleID, module = strings.Cut(c.clientID, "/")
	if !validID(cred.DeviceID) || module && !validID(cred.ModuleID) {
		return cred, refuseClientID.withCause("the MQTT client ID must be DEVICE or DEVICE/MODULE, each consisting of 1 to 128 letters, digits and -:.+%%_#*?!(),=@;$'")
	}
	if !c.hasUser {
		return cred, refuseUserName.withCause("the MQTT user name is missing; use HOST/%s/?api-version=2021-04-12", c.clientID)
	}
	host, rest, ok := strings.Cut(c.userName, "/")
	if !ok || host == "" {
		return cred, refuseUserName.withCause("the MQTT user name %s must have the form HOST/%s/?api-version=2021-04-12", visible(c.userName), c.clientID)
	}
	mismatch := func() error {
		return refuseMismatch.withCause("the device in the MQTT user name %s does not match the client ID", visible(c.userName))
	}
	query, ok := strings.CutPrefix(rest, c.clientID)
	if !ok {
		return cred, mismatch()
	}
	switch {
	case query == "", query == "/":
		query = ""
	case strings.HasPrefix(query, "/?"):
		query = query[2:]
	case strings.HasPrefix(query, "?"):
		query = query[1:]
	case strings.HasPrefix(query, "/api-version="), strings.HasPrefix(query, "/DeviceClientType="): // the SDKs of 2016
		query = query[1:]
	default:
		return cred, mismatch()
	}
	cred.Host = host
	for query != "" {
		var pair string
		pair, query, _ = strings.Cut(query, "&")
		switch k, v, _ := strings.Cut(pair, "="); k {
		case "model-id":
			cred.ModelID = ingest.Unescape(v)
		case "DeviceClientType":
			cred.Agent = ingest.Unescape(v)
		}
	}
	cred.Token = c.password
	return cred, nil
}

// will builds the telemetry that the will stands for; nil without a will, or if the will is no telemetry.
func (c *connect) will(id identity, generic, wrap bool) (*ingest.Message, error) {
	if !c.hasWill {
		return nil, nil
	}
	t := id.parseTopic(c.willTopic)
	other := len(c.willTopic) > 0 && t.kind != topicTelemetry && !mqtttopic.IsAzure(string(c.willTopic))
	if t.kind != topicTelemetry && (!other || !generic) || len(c.willTopic) > maxTopic {
		hint := ""
		if isBridgeState(string(c.willTopic)) {
			hint = `; set "notifications false" in the mosquitto bridge configuration`
		} else if other && !generic {
			hint = "; to accept the device's own topics, set mqtt.generic: true"
		}
		return nil, refuseWill.withCause("the MQTT will topic is %s, but must be %s%s", visible(c.willTopic), id.telemetryTopic(), hint)
	}
	extra := []ingest.Property{{Key: "iothub-MessageType", Value: "Will"}}
	var m ingest.Message
	var size int
	var err error
	if other {
		p := publication{body: c.willPayload, retain: c.willRetain, props: &c.willProps}
		if p.clearsRetained() {
			return nil, nil
		}
		m, size, err = id.genericTelemetry(string(c.willTopic), p, wrap, extra)
	} else {
		m.Body = ownCopy(c.willPayload)
		m.Bag, size, err = buildBag(string(t.arg), c.willRetain, &c.willProps, extra)
	}
	if err != nil {
		return nil, refuseWill.withCause("invalid MQTT will topic %s: %w", visible(c.willTopic), err)
	}
	if size+len(m.Body) > ingest.MaxMessage {
		return nil, refuseWill.withCause("the MQTT will message has %d bytes; at most %d are allowed", size+len(m.Body), ingest.MaxMessage)
	}
	return &m, nil
}

// client returns the device or module that the client claims to be, as DEVICE or DEVICE/MODULE.
func (c *connect) client() string {
	if c.generic {
		return c.userName
	}
	return c.clientID
}
