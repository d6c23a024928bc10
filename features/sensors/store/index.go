package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gemello/gemello/ingest/mapping"
)

// The keys of the settings; see docs/internals/formats/sensors.md.
const (
	prefix        = "sensors/"
	rulePrefix    = prefix + "rule/"   // and the rule's name
	devicePrefix  = prefix + "device/" // and the sensor's device ID
	formatVersion = 1
)

// rule and sensor are stored with their exported fields.
type rule struct {
	Version int `json:"version"`
	Rule
	ViaGeneration string `json:"viaGenerationId"`

	stored  []byte
	pattern *mapping.Pattern   // nil if this version of gemello cannot read the rule
	counts  map[string]Count   // by outcome; guarded by Store.counting
	sensors map[string]*sensor // by name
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

// index is the decoded settings of one moment. Its maps never change, so messages need no lock.
type index struct {
	rules     map[string]*rule
	byGateway map[gateway][]*rule // the usable rules, sorted by name
	sensors   map[string]*sensor  // by device ID
}

// newIndex decodes the values that have changed since the previous index, which may be nil.
func newIndex(values map[string][]byte, previous *index) *index {
	previous = cmp.Or(previous, &index{})
	x := &index{map[string]*rule{}, map[gateway][]*rule{}, make(map[string]*sensor, len(values))}
	for key, value := range values {
		if name, ok := strings.CutPrefix(key, rulePrefix); ok {
			x.rules[name] = decodeRule(name, value, previous.rules[name])
		} else if a := decodeSensor(value, previous.sensors[strings.TrimPrefix(key, devicePrefix)]); a != nil {
			x.sensors[a.DeviceID] = a
		}
	}
	for _, r := range x.sorted() {
		if r.pattern != nil {
			x.byGateway[r.gateway()] = append(x.byGateway[r.gateway()], r)
		}
	}
	for _, a := range x.sensors {
		for _, r := range x.byGateway[a.gateway()] {
			r.add(a)
		}
	}
	return x
}

func decodeRule(name string, value []byte, previous *rule) *rule {
	r := rule{stored: value, counts: map[string]Count{}}
	if previous != nil && bytes.Equal(previous.stored, value) {
		r = *previous
	} else if json.Unmarshal(value, &r) == nil && r.Version == formatVersion {
		r.pattern, _ = r.compile()
	}
	r.Name, r.sensors, r.created = name, make(map[string]*sensor, len(r.sensors)), 0
	return &r
}

// decodeSensor returns nil for a value that this version cannot read, so such a value grants nothing.
func decodeSensor(value []byte, previous *sensor) *sensor {
	if previous != nil && bytes.Equal(previous.stored, value) {
		return previous
	}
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
	if own || (r.sensors[a.Name] == nil && a.DeviceID == mapping.ID(r.Prefix, a.Name)) {
		r.sensors[a.Name] = a
	}
	if own && a.Created {
		r.created++
	}
}

func (x *index) sorted() []*rule {
	return slices.SortedFunc(maps.Values(x.rules), func(a, b *rule) int { return strings.Compare(a.Name, b.Name) })
}

// room returns how many more devices a rule may create.
func (x *index) room(r *rule) int { return min(r.Create-r.created, MaxSensors-len(x.sensors)) }

// present returns this index's version of a rule. If the gateway has lost the rule, the result has neither
// sensors nor room.
func (x *index) present(r *rule) *rule {
	if now := x.rules[r.Name]; now != nil && now.gateway() == r.gateway() {
		return now
	}
	return &rule{}
}
