package mqtt

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Codes of MQTT 5 that this server sends (table 2-6).
const (
	codeSuccess          = 0x00
	codeNoSubscription   = 0x11
	codeUnspecified      = 0x80
	codeMalformed        = 0x81
	codeProtocol         = 0x82
	codeUnsupportedLevel = 0x84
	codeClientID         = 0x85
	codeBadUser          = 0x86
	codeNotAuthorized    = 0x87
	codeUnavailable      = 0x88
	codeBusy             = 0x89
	codeShuttingDown     = 0x8b
	codeBadAuthMethod    = 0x8c
	codeKeepAlive        = 0x8d
	codeTakenOver        = 0x8e
	codeTopicFilter      = 0x8f
	codeTopicName        = 0x90
	codeUnknownPacketID  = 0x92
	codeReceiveMaximum   = 0x93
	codeTopicAlias       = 0x94
	codePacketTooLarge   = 0x95
	codeQuota            = 0x97
	codeAdministrative   = 0x98
	codePayloadFormat    = 0x99
	codeQoS              = 0x9b
	codeShared           = 0x9e
	codeSubscriptionID   = 0xa1
)

// Return codes of CONNACK in MQTT 3.1.1.
const (
	connAccepted      = 0
	connBadLevel      = 1
	connIDRejected    = 2
	connUnavailable   = 3
	connMalformed     = 4
	connNotAuthorized = 5
)

// violation is an error that ends the connection: the session's reason, the code
// for a client of level 5 and the label of the metric.
type violation struct {
	reason ingest.Reason
	code   byte
	label  string
}

func (b *violation) Error() string { return b.label }

var (
	errMalformed        = &violation{ingest.ReasonProtocol, codeMalformed, "malformed_packet"}
	errProtocol         = &violation{ingest.ReasonProtocol, codeProtocol, "protocol_error"}
	errFirstPacket      = &violation{ingest.ReasonProtocol, codeProtocol, "first_packet_not_connect"}
	errSecondConnect    = &violation{ingest.ReasonProtocol, codeProtocol, "second_connect"}
	errPacketID         = &violation{ingest.ReasonProtocol, codeProtocol, "packet_id_zero"}
	errQoS              = &violation{ingest.ReasonProtocol, codeQoS, "qos_2"}
	errTopicAlias       = &violation{ingest.ReasonProtocol, codeTopicAlias, "topic_alias"}
	errUnknownAlias     = &violation{ingest.ReasonProtocol, codeProtocol, "topic_alias"}
	errReceiveMax       = &violation{ingest.ReasonProtocol, codeReceiveMaximum, "receive_maximum"}
	errUnknownTopic     = &violation{ingest.ReasonProtocol, codeTopicName, "unknown_topic"}
	errGenericTopic     = &violation{ingest.ReasonProtocol, codeTopicName, "unknown_topic"} // Options.Generic would accept it
	errForeignTopic     = &violation{ingest.ReasonForbidden, codeNotAuthorized, "foreign_topic"}
	errPacketSize       = &violation{ingest.ReasonTooLarge, codePacketTooLarge, "packet_too_large"}
	errMessageSize      = &violation{ingest.ReasonTooLarge, codeQuota, "message_too_large"}
	errTopicSize        = &violation{ingest.ReasonTooLarge, codeQuota, "topic_too_large"}
	errBag              = &violation{ingest.ReasonProtocol, codePayloadFormat, "bad_properties"}
	errRefused          = &violation{ingest.ReasonProtocol, codePayloadFormat, "refused_by_hub"}
	errUnmatchedAnswers = &violation{ingest.ReasonProtocol, codeQuota, "method_response_flood"}
	errSlow             = &violation{ingest.ReasonSlow, codeQuota, "slow_reader"}
	errHubBusy          = &violation{ingest.ReasonBusy, codeBusy, "hub_unavailable"}
)

// asViolation returns the violation in err; other errors come from the connection.
func asViolation(err error) *violation {
	if b := (*violation)(nil); errors.As(err, &b) {
		return b
	}
	return errLost
}

// disconnectCode is the code of the DISCONNECT that tells a client of level 5
// why the hub or the node ends its session.
func disconnectCode(r ingest.Reason) byte {
	switch r {
	case ingest.ReasonTakenOver:
		return codeTakenOver
	case ingest.ReasonExpired, ingest.ReasonForbidden:
		return codeNotAuthorized
	case ingest.ReasonDisabled:
		return codeAdministrative
	case ingest.ReasonProtocol:
		return codeProtocol
	case ingest.ReasonTooLarge:
		return codePacketTooLarge
	case ingest.ReasonShutdown:
		return codeShuttingDown
	case ingest.ReasonSlow:
		return codeQuota
	case ingest.ReasonBusy:
		return codeBusy
	}
	return codeUnspecified
}

// refusal is a CONNACK that says no: the code of each level and the label of
// the metric. refusalCause adds the text of the log.
type refusal struct {
	v3, v5 byte
	label  string
}

func (r *refusal) Error() string { return r.label }

// refusalCause is a refusal with its cause, which the log has and the client does not.
type refusalCause struct {
	no  *refusal
	err error
}

func (r *refusalCause) Error() string   { return r.err.Error() }
func (r *refusalCause) Unwrap() []error { return []error{r.no, r.err} }

// withCause refuses for a cause of the connection's own. What a client sent goes through
// visible first.
func (r *refusal) withCause(format string, args ...any) error {
	return &refusalCause{r, fmt.Errorf(format, args...)}
}

var (
	refuseLevel       = &refusal{connBadLevel, codeUnsupportedLevel, "protocol_level"}
	refuseClientID    = &refusal{connIDRejected, codeClientID, "client_id"}
	refuseUserName    = &refusal{connMalformed, codeBadUser, "user_name"}
	refuseMismatch    = &refusal{connNotAuthorized, codeNotAuthorized, "user_name_mismatch"}
	refuseAuthMethod  = &refusal{connMalformed, codeBadAuthMethod, "auth_method"}
	refuseCreds       = &refusal{connMalformed, codeBadUser, "credentials"}
	refuseUnencrypted = &refusal{connNotAuthorized, codeNotAuthorized, "unencrypted"}
	refuseAuth        = &refusal{connNotAuthorized, codeNotAuthorized, "unauthorized"}
	refuseBusy        = &refusal{connUnavailable, codeBusy, "busy"}
	refuseDeviceLimit = &refusal{connUnavailable, codeBusy, "device_limit"}
	refuseOther       = &refusal{connUnavailable, codeUnavailable, "unavailable"}
	refuseWill        = &refusal{connNotAuthorized, codeNotAuthorized, "will"}
	refuseWillTopic   = &refusal{connNotAuthorized, codeTopicName, "will"}
	refuseNoBroker    = &refusal{connNotAuthorized, codeNotAuthorized, "no_broker"}
	refuseFiltered    = &refusal{connNotAuthorized, codeNotAuthorized, "ip_filter"}
	refuseQuota       = &refusal{connUnavailable, codeQuota, "broker_limit"}
)

// refusalOf maps what the hub answered to Connect. A client gives up for good
// after code 4 or 5 and tries again after 3, so only what will not change by
// itself becomes 4 or 5.
func refusalOf(err error) *refusal {
	switch {
	case errors.Is(err, ingest.ErrUnauthorized), errors.Is(err, ingest.ErrNotFound):
		return refuseAuth
	case errors.Is(err, ingest.ErrInvalid):
		return refuseCreds
	case errors.Is(err, device.ErrDeviceLimit):
		return refuseDeviceLimit
	case errors.Is(err, bus.ErrQuota):
		return refuseQuota
	case errors.Is(err, device.ErrBusy):
		return refuseBusy
	}
	return refuseOther
}
