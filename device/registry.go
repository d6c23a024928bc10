package device

import (
	"strconv"
	"time"
)

// Audit says who asked for a change. It travels in the headers of the change's
// device-log record and never holds a secret.
type Audit struct {
	Actor      string // "policy:NAME", "device:ID" or "admin"
	Credential string // which credential: "primary", "secondary", "token"
	Address    string // source address, host:port
	RequestID  string // the client's request id, or the one made for it
	// Fields is a [FieldChange] as JSON if the request writes typed fields, and otherwise empty.
	Fields string `json:",omitempty"`
}

// SettingChange says what changes a setting, for the audit trail. Action is a
// verb such as "create", Object names what it is done to ("policies/service");
// neither holds a secret.
type SettingChange struct {
	Setting string
	Action  string
	Object  string
	Audit   Audit
	// Failed marks a second record of the change, which says that storing the change ended in an error.
	Failed bool
}

// Change asks for the identity of a device or module to be created or updated.
type Change struct {
	// Wanted holds what the client may set: DeviceID and Auth with sealed keys;
	// of a device Status, StatusReason, IoTEdge, DeviceScope and ParentScopes; of a
	// module ModuleID and ManagedBy. Without an Origin, the current one stays. All else is ignored.
	Wanted Identity
	// Twin is the initial twin of a device that the change creates, as the body of a TwinChange.
	// If the twin is refused, the device is not created.
	Twin []byte
	// KeepPrimary and KeepSecondary say that the key in Wanted was made for want
	// of one: the current key, if there is one, stays instead.
	KeepPrimary, KeepSecondary bool
	// KeepScope says that the scope in Wanted is the one that a new edge device
	// had on the hub that it comes from, which its children name; without it a new
	// edge device gets a scope of its own.
	KeepScope bool
	// IfMatch is empty to create (ErrExists if there is one), "*" to update
	// whatever is there, else the etag to update (ErrPrecondition if it differs).
	// An update of an unknown device is ErrNotFound; modules have ErrModuleExists
	// and ErrModuleNotFound.
	IfMatch string
	Audit   Audit
}

// TwinChange asks for tags and desired properties to be changed.
type TwinChange struct {
	DeviceID string
	ModuleID string // empty for the device itself
	// Body is {"tags":…,"properties":{"desired":…}}; all other members are ignored.
	Body []byte
	// Replace makes tags and desired exactly the supplied documents; a section
	// that is left out becomes empty.
	Replace bool
	// IfMatch is the twin etag that the change depends on; "" and "*" match all.
	IfMatch string
	Audit   Audit

	// Since, unless it is zero, is the time from which the tags of the patch hold. With Until, they hold only
	// before that time, and the present tags stay.
	Since, Until time.Time
	// Initial says that the patch completes the creation of the device. Its first tags then hold for all earlier times.
	Initial bool
	// KeepsHistory starts the history of the tags, which earlier releases cannot read. Created is when the
	// twin's owner was created. The devices core sets both.
	KeepsHistory bool
	Created      time.Time
}

// Ref names the entity whose twin is to change.
func (c *TwinChange) Ref() Ref { return Ref{c.DeviceID, c.ModuleID} }

// Presence is what is known of a device's connection. Zero times mean never.
type Presence struct {
	Connected    bool
	Updated      time.Time // when Connected last changed
	LastActivity time.Time
	Queued       int // cloud-to-device messages still queued
}

// Entry is a device as the registry knows it. Keys in Identity are sealed.
type Entry struct {
	Identity Identity
	Presence Presence
}

// Document is a device with its twin.
type Document struct {
	Entry
	Twin Twin
	// Configurations is the JSON text of the twin's member configurations, "" for
	// none.
	Configurations string
}

// TwinStep is one record that changed a device or was refused, with the device
// after it: nil when it does not exist.
type TwinStep struct {
	Partition int32
	Offset    int64
	Time      time.Time
	Kind      string
	Audit     Audit
	Body      []byte // of the change; empty for identities, whose keys are sealed
	// Since and Until are those of a backdated [TwinChange].
	Since, Until time.Time
	Refused      error
	Document     *Document
}

// Statistics counts the devices of a hub.
type Statistics struct {
	Total, Enabled, Disabled, Connected int64
}

// ParseDate returns the time in [HeaderSince] or [HeaderUntil], or the zero time if the header is missing.
func ParseDate(header string) time.Time {
	if header == "" { // as in most records, which need not pay for an error
		return time.Time{}
	}

	ms, err := strconv.ParseInt(header, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// The prefixes of the settings that are about one device's history. The ID of the device follows each.
const (
	SettingHistoryDeleted   = "history-deleted/"
	SettingHistoryCorrected = "history-corrected/"
)
