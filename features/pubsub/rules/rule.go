package rules

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/printable"
)

// Limits of the rules of a hub.
const (
	MaxRules      = 1000
	MaxConditions = 100 // different values of Subject.Devices
	MaxFilters    = 16  // of one rule, for each Action
	MaxExceptions = 64  // of one rule
	MaxFilter     = 256 // bytes
	MaxCondition  = 1024
	maxUserName   = 64
	maxLoginName  = 128
)

// placeholder is the level of a filter that stands for the device's ID.
const placeholder = "{id}"

// Action is what a client does with a topic.
type Action uint8

// The actions.
const (
	Publish Action = iota
	Subscribe
)

// String returns "publish" or "subscribe".
func (a Action) String() string { return [...]string{"publish", "subscribe"}[a] }

// Subject says whom a rule applies to. Exactly one field is set.
type Subject struct {
	Device  string `json:"device,omitempty"`                   // ID, or ID/MODULE
	Devices string `json:"devices,omitempty" limit:"nonempty"` // a condition on tags and the ID, or * for all devices
	User    string `json:"user,omitempty"`
	Login   string `json:"login,omitempty"` // a shared login
}

// String returns the subject as people read it, such as "device z2m".
func (s Subject) String() string {
	switch {
	case s.Device != "":
		return "device " + s.Device
	case s.User != "":
		return "user " + s.User
	case s.Login != "":
		return "login " + s.Login
	case s.Devices == allDevices:
		return "all devices"
	}
	return "devices where " + s.Devices
}

// IsOne reports whether the subject names exactly one device, user or shared login.
func (s Subject) IsOne() bool {
	return s != Subject{} && slices.Contains([]Subject{{Device: s.Device}, {User: s.User}, {Login: s.Login}}, s)
}

// Check returns why the subject is invalid, or nil.
func (s Subject) Check() error {
	switch len(slices.DeleteFunc([]string{s.Device, s.Devices, s.User, s.Login}, func(field string) bool { return field == "" })) {
	case 0:
		return errors.New("specify a device, a condition for devices, a user, or a shared login")
	case 1:
	default:
		return errors.New("specify only one of a device, a condition for devices, a user, and a shared login")
	}
	switch ref := device.ParseRef(s.Device); {
	case s.Devices != "":
		_, err := parseCondition(s.Devices)
		return err
	case len(s.User) > maxUserName:
		return fmt.Errorf("the user name has %d bytes; at most %d are allowed", len(s.User), maxUserName)
	case len(s.Login) > maxLoginName:
		return fmt.Errorf("the login's name has %d bytes; at most %d are allowed", len(s.Login), maxLoginName)
	case s.Device != "" && (ref.Valid() != nil || ref.String() != s.Device):
		return fmt.Errorf("invalid device %.140q; use a device ID, or ID/MODULE for a module", s.Device)
	}
	return nil
}

// Rule lets its subject publish and subscribe to the topics that match its filters.
type Rule struct {
	Subject
	Publish   []string `json:"publish"`
	Subscribe []string `json:"subscribe"`
	// Except takes topics out of this rule of a shared login, for both actions. Another rule can allow them.
	Except []string `json:"except,omitempty"`
}

// Filters returns the rule's filters for an action.
func (r *Rule) Filters(a Action) []string {
	if a == Publish {
		return r.Publish
	}
	return r.Subscribe
}

// Normalize sorts the filters and removes duplicates. It returns why the rule is invalid, or nil.
func (r *Rule) Normalize() error {
	r.Devices = strings.TrimSpace(r.Devices)
	if err := r.Check(); err != nil {
		return err
	}
	if len(r.Publish)+len(r.Subscribe) == 0 {
		return errors.New("the rule has no topics; specify a topic filter to publish or to subscribe to")
	}
	for _, filters := range []*[]string{&r.Publish, &r.Subscribe} {
		*filters = append([]string{}, slices.Compact(slices.Sorted(slices.Values(*filters)))...)
		if len(*filters) > MaxFilters {
			return fmt.Errorf("the rule has %d topic filters for one action; use at most %d, or several rules", len(*filters), MaxFilters)
		}
		for _, filter := range *filters {
			if err := r.CheckFilter(filter); err != nil {
				return fmt.Errorf("cannot allow %.80q: %w", filter, err)
			}
		}
	}
	return r.normalizeExceptions()
}

func (r *Rule) normalizeExceptions() error {
	r.Except = slices.Compact(slices.Sorted(slices.Values(r.Except)))
	switch {
	case len(r.Except) > 0 && r.Login == "":
		return errors.New("only the rule of a shared login can have exceptions; name the allowed topics instead")
	case len(r.Except) > MaxExceptions:
		return fmt.Errorf("the rule has %d exceptions; use at most %d", len(r.Except), MaxExceptions)
	}

	for _, filter := range r.Except {
		if err := r.CheckFilter(filter); err != nil {
			return fmt.Errorf("cannot make an exception for %.80q: %w", filter, err)
		}
	}
	return nil
}

// CheckFilter returns why a rule for the subject cannot have a topic filter, or nil.
func (s Subject) CheckFilter(filter string) error {
	if len(filter) > MaxFilter {
		return fmt.Errorf("the topic filter has %d bytes; a rule allows at most %d", len(filter), MaxFilter)
	}
	if err := mqtttopic.CheckFilter(filter); err != nil {
		return err
	}
	if s.Login != "" {
		filter = strings.ReplaceAll(filter, ClientID, "client")
	}

	levels := strings.Split(filter, "/")
	hasID := slices.Contains(levels, placeholder)
	switch {
	case strings.ContainsFunc(filter, printable.Hides):
		return errors.New("the topic filter contains a control character")
	case slices.ContainsFunc(levels, func(level string) bool { return level != placeholder && strings.ContainsAny(level, "{}") }):
		return errors.New("the only placeholder is {id} as a whole level, or {clientId} for a shared login; use + for any other level with braces")
	case hasID && !s.mayUseID():
		return errors.New("{id} has no value for this subject, because it stands only for a device ID without +, # or a leading $")
	case hasID && levels[0] == "+":
		return errors.New("a filter with {id} cannot begin with +, because a device could then reach the topics of other devices by its choice of ID; name the first level")
	case levels[0] == "$share":
		return errors.New("a rule also covers shared subscriptions; leave out $share/GROUP/")
	case levels[0] == "$SYS":
		return errors.New("the hub has no $SYS topics")
	case mqtttopic.IsAzure(filter):
		return errors.New("the topic follows the conventions of Azure IoT Hub, so only the hub and its device can use it")
	}
	return nil
}

func (s Subject) mayUseID() bool { return s.Devices != "" || isLevel(s.Device) }

// isLevel reports whether a device's name can replace {id}. The name of a module has two levels.
func isLevel(name string) bool {
	return name != "" && name[0] != '$' && !strings.ContainsAny(name, "+#/")
}

// ID returns the name of a normalized rule. Equal rules have the same ID, so adding a rule twice stores it once.
func (r *Rule) ID() string {
	text := fmt.Appendf(nil, "%+q %+q %+q %+q %+q", r.Device, r.Devices, r.User, r.Publish, r.Subscribe)
	if r.Login != "" { // the other rules keep the IDs of earlier releases
		text = fmt.Appendf(text, " %+q", r.Login)
	}
	if len(r.Except) > 0 {
		text = fmt.Appendf(text, " %+q", r.Except)
	}

	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:5])
}

// Equal reports whether two normalized rules are the same.
func (r *Rule) Equal(other *Rule) bool {
	return r.Subject == other.Subject && slices.Equal(r.Publish, other.Publish) && slices.Equal(r.Subscribe, other.Subscribe) &&
		slices.Equal(r.Except, other.Except)
}
