package store

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping"
)

// Limits of a hub. Every node holds all assignments in memory.
const (
	MaxRules   = 1000
	MaxSensors = 50_000
)

// Rule says which messages of a gateway belong to sensors.
type Rule struct {
	Name     string            `json:"name" yaml:"name"`
	Via      string            `json:"via" yaml:"via"` // the gateway's device ID, or login/NAME
	Template string            `json:"template" yaml:"template"`
	Ignore   []string          `json:"ignore,omitempty" yaml:"ignore" split:"never"`
	NameFrom mapping.NameParts `json:"nameFrom,omitempty" yaml:"name_from" split:"never"`
	Each     string            `json:"each,omitempty" yaml:"each"`
	Prefix   string            `json:"prefix,omitempty" yaml:"prefix"`
	// Create is the most devices that the rule may create, and Tags are their initial tags, apart from label.
	Create int            `json:"create" yaml:"create"`
	Tags   map[string]any `json:"tags,omitempty" yaml:"tags"`
}

// Assignment lets a gateway speak for a device. It ends when either device is deleted.
type Assignment struct {
	Rule          string `json:"rule"` // that made the assignment; it may have been deleted since
	Name          string `json:"name"` // as the gateway spells it
	DeviceID      string `json:"deviceId"`
	Generation    string `json:"generationId"` // empty while the device is being created
	Via           string `json:"via"`
	ViaGeneration string `json:"viaGenerationId"`
	Created       bool   `json:"created"` // by the rule, so the device counts toward the rule's limit
}

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)

// compile checks a rule, and returns its pattern.
func (r *Rule) compile() (*mapping.Pattern, error) {
	switch {
	case !validName.MatchString(r.Name):
		return nil, fmt.Errorf("%.70q cannot be the name of a sensor rule; use 1 to 64 letters, digits, hyphens and underscores", r.Name)
	case r.Create < 0 || r.Create > MaxSensors:
		return nil, fmt.Errorf("a rule can create 0 to %d devices, not %d", MaxSensors, r.Create)
	}
	twin := device.NewTwin()
	if _, err := twin.Apply(&device.TwinChange{Body: r.twin(strings.Repeat("x", mapping.MaxName))}, time.Time{}); err != nil {
		return nil, fmt.Errorf("a device cannot have the rule's tags: %w", err)
	}
	return mapping.Compile(mapping.Spec{Template: r.Template, Ignore: r.Ignore, NameFrom: r.NameFrom, Each: r.Each, Prefix: r.Prefix})
}

// JoinsNames reports whether the names of the rule's sensors have several parts.
func (r *Rule) JoinsNames() bool {
	p, err := r.compile()
	return err == nil && p.JoinsNames()
}

// twin returns the initial twin of a sensor.
func (r *Rule) twin(name string) []byte {
	tags := map[string]any{}
	maps.Copy(tags, r.Tags)
	tags["label"] = name
	return rest.Marshal(map[string]any{"tags": tags})
}
