package mapping

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
)

// Spec says where the messages of a gateway name their sensors.
type Spec struct {
	Template string   // has {deviceId} unless NameFrom is set
	Ignore   []string // topic filters or templates, whose topics stay the gateway's own
	NameFrom string   // the path of the member that has the name, such as tags.machine
	Each     string   // the path of an array whose elements each have that member
	Prefix   string   // of the device IDs; see ID
}

// Pattern is a compiled Spec. It is safe for concurrent use.
type Pattern struct {
	Template       Template
	ignore         []Template
	nameFrom, each string
}

// Compile checks a Spec. The error says what to write instead.
func Compile(s Spec) (*Pattern, error) {
	template, named, err := parseTemplate(s.Template)
	switch {
	case err != nil:
		return nil, err
	case s.Template == "" || slices.Contains(s.Ignore, ""):
		return nil, errors.New("the topic template or an ignored topic is empty; write a topic such as zigbee2mqtt/{deviceId}")
	case named == (s.NameFrom != ""):
		return nil, errors.New("a sensor's name must come from exactly one place; either write {deviceId} in the topic template, or name a member of the payload with --name-from")
	case named && s.Each != "":
		return nil, errors.New("--each requires --name-from; to read the array of one sensor, set each in the driver of its device type")
	case len(s.Prefix) > maxPrefix || device.ValidID(s.Prefix+"x") != nil:
		return nil, fmt.Errorf("the prefix %.80q cannot begin a device ID; use at most %d ASCII letters, digits, - and _", s.Prefix, maxPrefix)
	}
	for _, path := range []string{s.NameFrom, s.Each} {
		emptyName := path != "" && slices.Contains(strings.Split(path, "."), "")
		if emptyName || strings.HasPrefix(path, "$.") || strings.ContainsAny(path, "[]") {
			return nil, fmt.Errorf("%.80q is not the path of a member; join the names with dots, as in tags.machine", path)
		}
	}
	p := &Pattern{Template: template, nameFrom: s.NameFrom, each: s.Each}
	for _, text := range s.Ignore {
		ignored, _, err := parseTemplate(text)
		if err != nil {
			return nil, fmt.Errorf("invalid topic to ignore: %w", err)
		}
		p.ignore = append(p.ignore, ignored)
	}
	return p, nil
}

// Match takes a topic apart. It reports false if the topic does not fit the template, or is ignored.
func (p *Pattern) Match(topic string) (Match, bool) {
	for _, t := range p.ignore {
		if _, ignored := t.Match(topic); ignored {
			return Match{}, false
		}
	}
	return p.Template.Match(topic)
}
