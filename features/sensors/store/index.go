package store

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/ingest/mapping"
)

// The keys of the settings; see docs/internals/formats/sensors.md.
const (
	rulePrefix    = settings.SensorRule
	devicePrefix  = settings.SensorAssignment
	formatVersion = 1
)

// rule and sensor are stored with their exported fields.
type rule struct {
	Version int `json:"version"`
	Rule
	ViaGeneration string `json:"viaGenerationId"`

	stored  []byte
	pattern *mapping.Pattern // nil if this version of gemello cannot read the rule
	counts  map[string]Count // by outcome; guarded by Store.counting
	sensors table            // by name
	created int
}

type sensor struct {
	Version int `json:"version"`
	Assignment
	Thumbprint string `json:"thumbprint,omitempty"` // while the device is being created; see [Store.create]

	stored   []byte
	disabled atomic.Bool
}

type gateway struct{ id, generation string }

func (r *rule) gateway() gateway   { return gateway{r.Via, r.ViaGeneration} }
func (a *sensor) gateway() gateway { return gateway{a.Via, a.ViaGeneration} }

// index is the decoded settings of one moment. It never changes, so messages need no lock. The next
// index shares the tables of this one, apart from the entries that have changed.
type index struct {
	stored    map[string][]byte // the rules, by key
	rules     map[string]*rule
	byGateway map[gateway][]*rule // the usable rules, sorted by name
	sensors   table               // by device ID
	reserved  table               // those of sensors whose devices are being created
	gateways  map[gateway]int     // how many sensors each has, with or without a rule
}

// next returns the index after some changes. Only the newest index may be asked, and by one caller at a time.
func (x *index) next(changes settings.SensorChanges) *index {
	sameRules := maps.EqualFunc(changes.Rules, x.stored, bytes.Equal)
	if sameRules && len(changes.Assignments) == 0 && !changes.Whole {
		return x
	}

	n := &index{
		stored: changes.Rules, rules: map[string]*rule{}, byGateway: map[gateway][]*rule{},
		sensors: x.sensors.clone(), reserved: x.reserved.clone(), gateways: map[gateway]int{},
	}
	maps.Copy(n.gateways, x.gateways)
	n.setRules(changes.Rules, x)

	if changes.Whole {
		for a := range x.sensors.all() {
			if changes.Assignments[devicePrefix+a.DeviceID] == nil {
				n.remove(a)
			}
		}
	}
	for key, value := range changes.Assignments {
		old := n.sensors.get(strings.TrimPrefix(key, devicePrefix))
		if old != nil && bytes.Equal(old.stored, value) {
			continue
		}
		if old != nil {
			n.remove(old)
		}
		if a := decodeSensor(value); a != nil {
			n.add(a)
		}
	}
	return n
}

// setRules decodes the rules that have changed since the previous index, and gives each rule its sensors.
func (x *index) setRules(values map[string][]byte, previous *index) {
	edited := map[gateway][]*rule{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		name := strings.TrimPrefix(key, rulePrefix)
		r := previous.rules[name]
		isKept := r != nil && bytes.Equal(r.stored, values[key])
		if isKept {
			r = new(*r)
			r.sensors = r.sensors.clone()
		} else {
			r = decodeRule(name, values[key])
		}

		x.rules[name] = r
		if r.pattern != nil {
			x.byGateway[r.gateway()] = append(x.byGateway[r.gateway()], r)
		}
		if r.pattern != nil && !isKept && x.gateways[r.gateway()] > 0 {
			edited[r.gateway()] = append(edited[r.gateway()], r)
		}
	}

	if len(edited) > 0 {
		for a := range x.sensors.all() {
			for _, r := range edited[a.gateway()] {
				r.add(a)
			}
		}
	}
}

func (x *index) add(a *sensor) {
	x.sensors.set(a.DeviceID, a)
	if a.Generation == "" {
		x.reserved.set(a.DeviceID, a)
	}

	x.gateways[a.gateway()]++
	for _, r := range x.byGateway[a.gateway()] {
		r.add(a)
	}
}

func (x *index) remove(a *sensor) {
	x.sensors.set(a.DeviceID, nil)
	x.reserved.set(a.DeviceID, nil)

	x.gateways[a.gateway()]--
	if x.gateways[a.gateway()] == 0 {
		delete(x.gateways, a.gateway())
	}

	for _, r := range x.byGateway[a.gateway()] {
		if a.Rule == r.Name && a.Created {
			r.created--
		}
		if r.sensors.get(a.Name) != a {
			continue
		}

		// The assignment may have hidden that of the device whose ID the rule would choose.
		hidden := x.sensors.get(mapping.ID(r.Prefix, a.Name))
		if hidden != nil && (hidden.Name != a.Name || hidden.gateway() != a.gateway()) {
			hidden = nil
		}
		r.sensors.set(a.Name, hidden)
	}
}

func decodeRule(name string, value []byte) *rule {
	r := &rule{stored: value, counts: map[string]Count{}}
	if json.Unmarshal(value, r) == nil && r.Version == formatVersion {
		r.pattern, _ = r.compile()
	}
	r.Name = name
	return r
}

// decodeSensor returns nil for a value that this version cannot read, so such a value grants nothing.
func decodeSensor(value []byte) *sensor {
	a := &sensor{stored: value}
	if json.Unmarshal(value, a) != nil || a.Version != formatVersion {
		return nil
	}
	return a
}

// add gives the rule a sensor of its gateway, if the rule made the assignment or would choose the same ID.
// So two rules can serve the topics of one sensor, and a renamed rule keeps its sensors.
func (r *rule) add(a *sensor) {
	own := a.Rule == r.Name
	if own || (r.sensors.get(a.Name) == nil && a.DeviceID == mapping.ID(r.Prefix, a.Name)) {
		r.sensors.set(a.Name, a)
	}
	if own && a.Created {
		r.created++
	}
}

// reservationsOf returns the sensors of a rule whose devices are being created.
func (x *index) reservationsOf(r *rule) (reserved []*sensor) {
	r = x.present(r)
	for a := range x.reserved.all() {
		if r.sensors.get(a.Name) == a {
			reserved = append(reserved, a)
		}
	}
	return reserved
}

func (x *index) sorted() []*rule {
	return slices.SortedFunc(maps.Values(x.rules), func(a, b *rule) int { return strings.Compare(a.Name, b.Name) })
}

// room returns how many more devices a rule may create.
func (x *index) room(r *rule) int { return min(r.Create-r.created, MaxSensors-x.sensors.len()) }

// present returns this index's version of a rule. If the gateway has lost the rule, the result has neither
// sensors nor room.
func (x *index) present(r *rule) *rule {
	if now := x.rules[r.Name]; now != nil && now.gateway() == r.gateway() {
		return now
	}
	return &rule{}
}
