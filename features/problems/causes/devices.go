package causes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/warning"
)

const (
	// maxDetails is how many devices or clients the details of a problem describe.
	maxDetails = 20
	// maxNamed is how many names fit into a short sentence.
	maxNamed = 3
)

// Fleet has the enabled devices whose latest values cannot be trusted.
type Fleet struct {
	Unfit, Stale Sample
	// Offline has the gateway of each silent sensor, if that gateway is silent too and has no connection.
	Offline map[string]string
}

// Sample describes some of the devices that have a fault.
type Sample struct {
	Total   int64
	Devices map[string]Fault
}

// Fault says which fields of a device have no usable value, and since when.
type Fault struct {
	Fields []string
	Since  time.Time
}

// Silent returns since when each device has been silent, if it has a stale value or a rule misses it.
func (f *Facts) Silent() map[string]time.Time {
	silent := map[string]time.Time{}
	for id, fault := range f.Fleet.Stale.Devices {
		silent[id] = fault.Since
	}
	for i := range f.Rules {
		for _, lost := range f.Rules[i].lostDevices() {
			if lost.Reason == alarm.LossSilent && f.Rules[i].watchesDevices() {
				silent[lost.Key] = lost.Since
			}
		}
	}
	return silent
}

func (r *Rule) lostDevices() []alarm.LostDevice {
	if r.Coverage == nil {
		return nil
	}
	return r.Coverage.LostDevices
}

func (r *Rule) watchesDevices() bool { return r.Key == "" || strings.EqualFold(r.Key, "deviceId") }

// outage is a set of devices that lack values for one reason.
type outage struct {
	problem warning.Problem // its message has a verb for the devices
	noun    string
	unnamed int64 // devices beyond the sample

	faults map[string]Fault
	rules  map[string][]string // that miss each device
	blind  []string
}

func newOutage(noun, code, subject, message, action string) *outage {
	p := warning.Problem{Code: code, Subject: subject, Severity: warning.Minor, Message: message, Action: action}
	return &outage{problem: p, noun: noun, faults: map[string]Fault{}, rules: map[string][]string{}}
}

// ofDevices puts each device that lacks values into exactly one problem. A rule that misses the device is a
// consequence, so it only makes that problem more severe.
func (f *Facts) ofDevices() (list []problemapi.Entry) {
	unfit := newOutage("device", "unfitReadings", "devices", "The newest readings of %s are unfit", "Check the sensors, or the ranges and drivers of their type.")
	stale := newOutage("device", "staleValues", "devices", "The values of %s are stale", "Check the power and the connection of each device, or disable a device that is out of use.")
	outages := []*outage{unfit, stale}
	of := map[string]*outage{} // by device

	gateways := map[string]*outage{}
	for id, gateway := range f.Fleet.Offline {
		if gateways[gateway] == nil {
			o := newOutage("sensor", "gatewayOffline", "gateway "+gateway, "The gateway is offline, and the values of %s are missing", "Check the gateway's power and network.")
			o.problem.Severity = warning.Major
			gateways[gateway], outages = o, append(outages, o)
		}
		of[id] = gateways[gateway]
	}

	for o, sample := range []Sample{f.Fleet.Unfit, f.Fleet.Stale} {
		outages[o].unnamed = max(sample.Total-int64(len(sample.Devices)), 0)
		for id, fault := range sample.Devices {
			if of[id] == nil {
				of[id] = outages[o]
			}
			if _, known := of[id].faults[id]; !known {
				of[id].faults[id] = fault
			}
		}
	}

	for i := range f.Rules {
		r := &f.Rules[i]
		own := newOutage("device", "ruleLacksValues", "rule "+r.Name, "The rule gets no usable values from %s", "Compare the rule's fields with the newest messages.")
		if !r.watchesDevices() {
			own.noun = "key"
		}
		outages = append(outages, own)

		for _, lost := range r.lostDevices() {
			var o *outage
			switch {
			case !r.watchesDevices():
				o = own
			case of[lost.Key].explains(r, lost):
				o = of[lost.Key]
			case lost.Reason == alarm.LossSilent:
				o = stale
			default: // the device sends, and its type is content, so the fault may be the rule's
				o = own
			}
			o.addLoss(r, lost)
		}
	}

	for _, o := range outages {
		if len(o.faults) > 0 || o.unnamed > 0 {
			list = append(list, o.entry())
		}
	}
	return list
}

// explains reports whether the outage is why a rule misses a device. o may be nil.
func (o *outage) explains(r *Rule, lost alarm.LostDevice) bool {
	if o == nil {
		return false
	}

	// A device that still sends may have one broken field, and lack another one that the rule reads.
	isRead := func(field string) bool { return strings.Contains(strings.ToLower(r.When), strings.ToLower(field)) }
	return lost.Reason == alarm.LossSilent || slices.ContainsFunc(o.faults[lost.Key].Fields, isRead)
}

// addLoss notes that a rule misses a device, and so may miss an alarm.
func (o *outage) addLoss(r *Rule, lost alarm.LostDevice) {
	if _, known := o.faults[lost.Key]; !known {
		o.faults[lost.Key] = Fault{Since: lost.Since}
	}
	o.rules[lost.Key] = append(o.rules[lost.Key], r.Name)
	o.problem.Severity = warning.Major

	if r.Coverage.Blind && !slices.Contains(o.blind, r.Name) {
		o.blind = append(o.blind, r.Name)
	}
}

func (o *outage) entry() problemapi.Entry {
	ids := slices.Sorted(maps.Keys(o.faults))
	e := problemapi.Entry{Problem: o.problem}
	e.Affected = int64(len(ids)) + o.unnamed
	if o.noun != "key" {
		e.Devices = ids[:min(len(ids), problemapi.MaxDevices)]
	}

	who := plural.Count(e.Affected, o.noun)
	if e.Affected == 1 && len(ids) == 1 {
		who = o.noun + " " + ids[0]
	}
	e.Message = fmt.Sprintf(e.Message, who)

	switch {
	case len(o.blind) == 1 && e.Subject == "rule "+o.blind[0]:
		e.Message += ", so it is blind"
	case len(o.blind) == 1:
		e.Message += ", so rule " + o.blind[0] + " is blind"
	case len(o.blind) > 1:
		e.Message += ", so " + plural.Count(len(o.blind), "rule") + " are blind"
	}
	e.Message += "."

	for _, id := range ids[:min(len(ids), maxDetails)] {
		e.Details = append(e.Details, o.describe(id))
	}
	return e
}

// describe returns a line such as "freezer-1: temperature since 2026-01-02T10:00:00Z (rule thawing)".
func (o *outage) describe(id string) string {
	fault := o.faults[id]
	what := "no usable value"
	if len(fault.Fields) > 0 {
		what = strings.Join(fault.Fields[:min(len(fault.Fields), maxNamed)], ", ")
	}
	line := id + ": " + what + " since " + fault.Since.UTC().Format(time.RFC3339)

	if rules := o.rules[id]; len(rules) > 0 {
		line += " (rule " + strings.Join(rules, ", rule ") + ")"
	}
	return line
}
