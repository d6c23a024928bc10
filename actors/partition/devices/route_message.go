package devices

import (
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/query"
)

// codeOf returns the code of the system property with a name in lower case, or 0. Beside the names of
// Azure's routing queries each system property has that of its header (docs/internals/formats/messages.md).
func (r *router) codeOf(name string) (code byte) {
	switch name {
	case "contenttype":
		code = partition.HeaderContentType
	case "contentencoding":
		code = partition.HeaderContentEncoding
	case "correlationid":
		code = partition.HeaderCorrelationID
	case "messageid":
		code = partition.HeaderMessageID
	case "userid":
		code = partition.HeaderUserID
	case "to":
		code = partition.HeaderTo
	case "enqueuedtime":
		code = partition.HeaderEnqueued
	case "connectiondeviceid":
		code = partition.HeaderDeviceID
	case "connectionmoduleid":
		code = partition.HeaderModuleID
	case "connectionauthmethod":
		code = partition.HeaderAuthMethod
	case "connectiondevicegenerationid":
		code = partition.HeaderGeneration
	case "creation-time-utc", "creationtimeutc":
		code = partition.HeaderCreated
	case "outputname":
		if r.plan.gateway != nil { // only IoT Edge has this name
			code = partition.HeaderOutput
		}
	default:
		for i := 1; i < partition.HeaderPosition && code == 0; i++ {
			if strings.EqualFold(partition.HeaderNames[i], name) {
				code = byte(i)
			}
		}
	}
	return code
}

// system is the System of a query.Message.
func (r *router) system(name string) (string, bool) {
	m, code, value := &r.message, r.codeOf(name), ""
	switch code {
	case 0:
		return "", false
	case partition.HeaderEnqueued:
		return m.arrival.String(), true
	case partition.HeaderDeviceID:
		return m.deviceID, true
	case partition.HeaderSource:
		return m.category, true
	case partition.HeaderModuleID:
		value = m.moduleID
	case partition.HeaderAuthMethod:
		if m.auth != "" {
			value = r.auth.of(m.auth)
		}
	case partition.HeaderGeneration:
		value = m.generation
	case partition.HeaderModel:
		value = m.model
	default:
		for i := range m.props {
			if m.props[i].code == code {
				return m.props[i].value, true
			}
		}
		if code == partition.HeaderCreated { // devices send it as an application property, too
			return m.property(partition.HeaderNames[code])
		}
	}
	return value, value != ""
}

// setByHub reports whether a name in a condition spells a system property that only the hub sets: as $ and
// any of the property's names, or as the name of its header.
func (r *router) setByHub(name string) bool {
	name, marked := strings.CutPrefix(name, "$")
	named := byte(0)
	if marked {
		named = r.codeOf(strings.ToLower(name))
	}
	for _, code := range [...]byte{
		partition.HeaderDeviceID, partition.HeaderModuleID, partition.HeaderAuthMethod, partition.HeaderGeneration,
		partition.HeaderEnqueued, partition.HeaderSource, partition.HeaderModel, partition.HeaderPosition,
	} {
		if header := partition.HeaderNames[code]; code == named || len(name) == len(header) && strings.EqualFold(name, header) {
			return true
		}
	}
	return false
}

// property is the Property of a query.Message. A condition also asks here for a system property that the
// message lacks, such as the module of a device's message, and the sender must not fill that gap.
func (r *router) property(name string) (string, bool) {
	value, ok := r.message.property(name)
	if ok && r.setByHub(name) {
		return "", false
	}
	if r.former && r.message.source > 0 && r.message.moduleID != "" {
		for _, n := range formerNames {
			if value == n.now {
				return n.then, true
			}
		}
	}
	return value, ok
}

// formerNames are what the first release called the events of modules, where Azure
// has the names of devices for both. Conditions that were written for them go on to
// see them.
var formerNames = [...]struct{ now, then string }{
	{operationCreate, "createModuleIdentity"},
	{operationDelete, "deleteModuleIdentity"},
	{operationConnected, "moduleConnected"},
	{operationGone, "moduleDisconnected"},
	{schemaLifecycle, "moduleLifecycleNotification"},
}

// namesFormer reports whether a condition names an event of modules as the first
// release did.
func namesFormer(condition string) bool {
	condition = strings.ToLower(condition)
	for _, n := range formerNames {
		if strings.Contains(condition, strings.ToLower(n.then)) {
			return true
		}
	}
	return false
}

// matches evaluates a condition for the router's message.
func (r *router) matches(c *query.Route, former bool) query.Verdict {
	r.former = former
	return c.Match(&r.asked)
}
