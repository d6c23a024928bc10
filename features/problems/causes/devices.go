package causes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/warning"
)

const (
	gatewayOffline = "gatewayOffline"

	// maxDetails is how many devices or clients the details of a problem describe.
	maxDetails = 20
	// maxNamed is how many names fit into a short sentence.
	maxNamed = 3
)

// Fleet has the enabled devices whose latest values cannot be trusted.
type Fleet struct {
	Unfit, Stale Sample
	// Offline has the number of sensors behind each gateway that has stopped. GatewayOf has the gateway of each
	// such sensor that [Facts.Silent] names.
	Offline   map[string]int64
	GatewayOf map[string]string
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
	// Patience is how long a stale field may go without a value.
	Patience time.Duration
}

// Silent returns the devices that have a stale value or that a rule misses, each with the silence that was allowed.
// A rule names only some of its lost devices. For the others, unnamed is the allowed silence, or 0 if there are none.
func (f *Facts) Silent() (named map[string]time.Duration, unnamed time.Duration) {
	named = map[string]time.Duration{}
	for id, fault := range f.Fleet.Stale.Devices {
		named[id] = fault.Patience
	}

	for i := range f.Rules {
		r := &f.Rules[i]
		if !r.watchesDevices() {
			continue
		}

		for _, lost := range r.lostDevices() {
			if lost.Reason == alarm.LossSilent {
				named[lost.Key] = min(cmp.Or(named[lost.Key], r.patience()), r.patience())
			}
		}
		if r.unnamedLosses() > 0 {
			unnamed = min(cmp.Or(unnamed, r.patience()), r.patience())
		}
	}
	return named, unnamed
}

// patience returns how long a device may be silent before the rule misses it.
func (r *Rule) patience() time.Duration {
	noData, _ := duration.Parse(r.NoData) // it is empty or valid
	return cmp.Or(noData, alarm.TooOld)
}

func (r *Rule) unnamedLosses() int64 {
	if r.Coverage == nil {
		return 0
	}
	return int64(r.Coverage.Lost - len(r.Coverage.LostDevices))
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
	unnamed int64 // devices beyond those in faults; for a gateway, all of its sensors

	faults map[string]Fault
	rules  map[string][]string // that miss each device
	blind  []string
}

func newOutage(noun, code, subject, message, action string) *outage {
	p := warning.Problem{Code: code, Subject: subject, Severity: warning.Minor, Message: message, Action: action}
	return &outage{problem: p, noun: noun, faults: map[string]Fault{}, rules: map[string][]string{}}
}

// outages sorts the devices that lack values by the reason.
type outages struct {
	unfit, stale *outage
	gateways     map[string]*outage
	of           map[string]*outage // by device
}

// ofDevices gives each reason why devices lack values one problem. A rule that misses a device is a
// consequence, so it only makes that problem more severe.
func (f *Facts) ofDevices() (list []problemapi.Entry) {
	known := f.Fleet.outages()
	all := append(slices.Collect(maps.Values(known.gateways)), known.unfit, known.stale)
	for i := range f.Rules {
		all = append(all, known.addRule(&f.Rules[i]))
	}

	for _, o := range all {
		if len(o.faults) > 0 || o.unnamed > 0 {
			list = append(list, o.entry())
		}
	}
	return list
}

func (f *Fleet) outages() outages {
	all := outages{
		unfit:    newOutage("device", "unfitReadings", "devices", "The newest readings of %s are unfit", "Check the sensors, or the ranges and drivers of their type."),
		stale:    newOutage("device", "staleValues", "devices", "The values of %s are stale", "Check the power and the connection of each device, or disable a device that is out of use."),
		gateways: map[string]*outage{}, of: map[string]*outage{},
	}

	for gateway, sensors := range f.Offline {
		o := newOutage("sensor", gatewayOffline, "gateway "+gateway, "The gateway is offline with %s behind it", "Check the gateway's power and network.")
		o.problem.Severity, o.unnamed = warning.Major, sensors
		all.gateways[gateway], all.of[gateway] = o, o
	}
	for id, gateway := range f.GatewayOf {
		all.of[id] = all.gateways[gateway]
	}

	// An unfit value that has also become stale counts as unfit.
	all.addSample(all.unfit, f.Unfit)
	all.addSample(all.stale, f.Stale)
	return all
}

// addSample adds the devices of a sample to an outage, unless they have one.
func (all outages) addSample(o *outage, sample Sample) {
	o.unnamed = max(sample.Total-int64(len(sample.Devices)), 0)
	for id, fault := range sample.Devices {
		if all.of[id] == nil {
			all.of[id] = o
		}
		if _, known := all.of[id].faults[id]; !known {
			all.of[id].faults[id] = fault
		}
	}
}

// addRule adds a rule's lost devices to the outages that explain them, and returns an outage of the others.
func (all outages) addRule(r *Rule) *outage {
	own := newOutage("device", "ruleLacksValues", "rule "+r.Name, "The rule gets no usable values from %s", "Compare the rule's fields with the newest messages.")
	if !r.watchesDevices() {
		own.noun = "key"
	}

	oldest := own
	for _, lost := range r.lostDevices() {
		o := all.of[lost.Key]
		isSilent := lost.Reason == alarm.LossSilent

		switch {
		case !r.watchesDevices():
			o = own
		case o != nil && (o.problem.Code == gatewayOffline || r.reads(o.faults[lost.Key].Fields)):
		case isSilent: // whatever its last readings were
			o = all.stale
		default: // the device sends, and its type has no complaint about the rule's fields
			o = own
		}

		o.addLoss(r, lost)
		oldest = o
	}

	// The rule only counts its older losses. Offline gateways explain as many as they have further sensors.
	rest := r.unnamedLosses()
	for _, gateway := range all.gateways {
		rest -= max(gateway.unnamed-int64(len(gateway.faults)), 0)
	}
	if oldest.problem.Code == gatewayOffline {
		oldest = own
	}
	oldest.unnamed = max(oldest.unnamed, rest)
	return own
}

// reads reports whether the rule's condition names one of some fields.
func (r *Rule) reads(fields []string) bool {
	return slices.ContainsFunc(fields, func(field string) bool { return strings.Contains(strings.ToLower(r.When), strings.ToLower(field)) })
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
	switch {
	case e.Code == gatewayOffline: // its sensors turn stale one by one, which makes nothing worse
		e.Affected = o.unnamed
	case o.noun != "key":
		e.Devices = ids[:min(len(ids), problemapi.MaxDevices)]
	}

	who := plural.Count(e.Affected, o.noun)
	if e.Affected == 1 && len(e.Devices) == 1 {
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
