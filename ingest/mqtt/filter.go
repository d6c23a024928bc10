package mqtt

import (
	"strings"

	"github.com/gemello/gemello/ingest"
)

// filterKind is a kind of topics that the hub sends to a client.
type filterKind byte

const (
	filterNone filterKind = iota // what clients publish to, or receive without a subscription
	filterTwinRes
	filterDesired
	filterMethods
	filterDevicebound
	filterInputs
	filterModule // filterInputs and filterModuleDevicebound
	filterModuleDevicebound
	filterMethod // one method; its prefix is the name
)

// topicShapes are the topics of a connection, level by level: ownDevice and ownModule stand
// for the ids, anyText for what a filter may name, and a + for what none can know before.
var topicShapes = [...]struct {
	kind   filterKind
	levels []string
}{
	{filterTwinRes, []string{"$iothub", "twin", "res", anyText, anyText}},
	{filterDesired, []string{"$iothub", "twin", "PATCH", "properties", "desired", "+"}},
	{filterMethods, []string{"$iothub", "methods", "POST", anyText, "+"}},
	{filterDevicebound, []string{"devices", ownDevice, "messages", "devicebound", "+"}},
	{filterModuleDevicebound, []string{"devices", ownDevice, "modules", ownModule, "messages", "devicebound", "+"}},
	{filterInputs, []string{"devices", ownDevice, "modules", ownModule, "inputs", anyText, "+"}},
	{filterNone, []string{"$iothub", "twin", "GET", anyText}},
	{filterNone, []string{"$iothub", "twin", "PATCH", "properties", "reported", anyText}},
	{filterNone, []string{"$iothub", "methods", "res", anyText, anyText}},
	{filterNone, []string{"$iothub", "credentials", "POST", "issueCertificate", anyText}},
	{filterNone, []string{"$iothub", "credentials", "res", anyText, anyText}},
	{filterNone, []string{"devices", ownDevice, "messages", "events", anyText}},
	{filterNone, []string{"devices", ownDevice, "modules", ownModule, "messages", "events", anyText}},
}

const anyText, ownDevice, ownModule = "\x00any", "\x00device", "\x00module"

// filterMatch is what a filter asks for. prefix is what the topics sent for it begin with: as
// the client spells it, since it may compare texts, and with its own id for a wildcard.
type filterMatch struct {
	kind   filterKind
	prefix string
}

// Filters that are refused. Their connection lives on.
var (
	errForeignFilter  = &violation{ingest.ReasonForbidden, codeNotAuthorized, "foreign_filter"}
	errUnknownFilter  = &violation{ingest.ReasonProtocol, codeTopicFilter, "unknown_filter"}
	errSharedFilter   = &violation{ingest.ReasonProtocol, codeShared, "unknown_filter"}
	errTooManyMethods = &violation{ingest.ReasonTooLarge, codeQuota, "too_many_methods"}
)

// parseFilter reads a filter of SUBSCRIBE or UNSUBSCRIBE. Firmware subscribes to more
// than it needs ($iothub/twin/#, devices/ID/messages/#), also to what it publishes
// itself, and stops when it is refused. A filter for what all devices publish is refused:
// who sends it takes the hub for a broker, and would wait for ever.
func (id identity) parseFilter(f string) ([]filterMatch, *violation) {
	levels := strings.Split(f, "/")
	switch {
	case levels[0] == "$share":
		return nil, errSharedFilter
	case levels[0] == "devices" && len(levels) > 2:
		if id.foreign(levels) {
			return nil, errForeignFilter
		}
	case levels[0] != "$iothub":
		return nil, errUnknownFilter
	}
	var wants []filterMatch
	known := false
	for _, s := range topicShapes {
		prefix, ok := id.covers(levels, s.levels)
		if !ok || s.kind == filterNone && levels[0] == "devices" && levels[1] == "+" {
			continue
		}
		known = true
		last := len(wants) - 1
		switch {
		case s.kind == filterNone:
		case s.kind == filterMethods && len(levels) > 4 && levels[3] != "+":
			wants = append(wants, filterMatch{filterMethod, levels[3]})
		case s.kind == filterInputs && last >= 0: // beside filterModuleDevicebound
			wants[last] = filterMatch{filterModule, strings.TrimSuffix(prefix, "inputs/")}
		default:
			wants = append(wants, filterMatch{s.kind, prefix})
		}
	}
	if !known {
		return nil, errUnknownFilter
	}
	return wants, nil
}

// foreign reports whether a filter that begins with devices/ names another identity.
func (id identity) foreign(levels []string) bool {
	if levels[1] != "+" && !sameID([]byte(levels[1]), id.device) {
		return true
	}
	if levels[2] != "modules" || len(levels) < 4 || levels[3] == "#" {
		return false
	}
	return id.module == "" || levels[3] != "+" && !sameID([]byte(levels[3]), id.module)
}

// covers reports whether a filter takes in topics of a shape, and what they begin with.
func (id identity) covers(filter, shape []string) (prefix string, ok bool) {
	rest := filter[len(filter)-1] == "#"
	if rest {
		filter = filter[:len(filter)-1]
	}
	if len(filter) > len(shape) || len(filter) < len(shape) && !rest {
		return "", false
	}
	if shape[0] == "devices" && (shape[2] == "modules") != (id.module != "") {
		return "", false
	}
	for i, level := range shape {
		said := "+"
		if i < len(filter) {
			said = filter[i]
		}
		switch {
		case said == "+":
			said = id.own(level)
		case level == anyText:
			if said == "" || strings.ContainsAny(said, "+#") {
				return "", false
			}
		case level == ownDevice, level == ownModule: // see foreign
		case said != level && (shape[0] != "devices" || !strings.EqualFold(said, level)):
			return "", false
		}
		if level != anyText && level != "+" { // which are the last of each
			prefix += said + "/"
		}
	}
	return prefix, true
}

// own is the text of a level that the client left open.
func (id identity) own(level string) string {
	switch level {
	case ownDevice:
		return id.device
	case ownModule:
		return id.module
	}
	return level
}

// usualPrefix is the prefix of a filter's topics when nothing in it is encoded.
func (id identity) usualPrefix(k filterKind) string {
	switch k {
	case filterTwinRes:
		return topicTwinRes
	case filterDesired:
		return topicDesired
	case filterMethods:
		return topicMethods
	case filterDevicebound:
		return "devices/" + id.device + "/messages/devicebound/"
	case filterInputs:
		return "devices/" + id.device + "/modules/" + id.module + "/inputs/"
	case filterModule:
		return "devices/" + id.device + "/modules/" + id.module + "/"
	case filterModuleDevicebound:
		return "devices/" + id.device + "/modules/" + id.module + "/messages/devicebound/"
	}
	return ""
}
