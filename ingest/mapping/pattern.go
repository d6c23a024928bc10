package mapping

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
)

// Spec says where the messages of a gateway name their sensors.
type Spec struct {
	Template string    // has {deviceId} unless NameFrom is set
	Ignore   []string  // topic filters or templates, whose topics stay the gateway's own
	NameFrom NameParts // such as tags.machine
	Each     string    // the path of an array whose elements each have a name, or of an object whose keys are names
	Prefix   string    // of the device IDs; see ID
}

// Pattern is a compiled Spec. It is safe for concurrent use.
type Pattern struct {
	Template Template
	ignore   []Template
	each     string

	parts        []namePart
	readsPayload bool // some part is a member or a key
	byKeys       bool // some part is a key
}

// Compile checks a Spec. The error says what to write instead.
func Compile(s Spec) (*Pattern, error) {
	template, named, err := parseTemplate(s.Template)
	switch {
	case err != nil:
		return nil, err
	case s.Template == "" || slices.Contains(s.Ignore, ""):
		return nil, errors.New("the topic template or an ignored topic is empty; write a topic such as zigbee2mqtt/{deviceId}")
	case len(s.Prefix) > maxPrefix || device.ValidID(s.Prefix+"x") != nil:
		return nil, fmt.Errorf("the prefix %.80q cannot begin a device ID; use at most %d ASCII letters, digits, - and _", s.Prefix, maxPrefix)
	}

	if err := checkPath(s.Each); s.Each != "" && err != nil {
		return nil, err
	}
	p := &Pattern{Template: template, each: s.Each}
	if err := p.compileName(s.NameFrom.Given(), named); err != nil {
		return nil, err
	}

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
