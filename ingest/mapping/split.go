package mapping

import (
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping/barevalue"
	"github.com/gemello/gemello/ingest/mapping/batch"
)

const (
	// MaxName is the length in bytes of the longest name of a sensor.
	MaxName   = 1024
	maxPrefix = 64
	// maxExpansion bounds the bytes that the parts of one publication repeat: the outer members, the
	// properties, and partOverhead for each record.
	maxExpansion = 4 << 20
	partOverhead = 256
)

// The reasons why a publication, or a part of it, names no sensor.
var (
	ErrNotJSON   = errors.New("the payload is empty or is not JSON, so it names no sensor")
	ErrNoName    = errors.New("a message or an element has no sensor name, which must be a number or a text of at most 1,024 bytes; check --name-from and --each")
	ErrExpansion = errors.New("a batch would grow by more than 4 MiB if each of its sensors got the outer members; send smaller batches")
)

// Split is a publication divided among the sensors that it names. It refers to the publication's payload.
//
// A sensor's message has the shape of the whole payload, but only that sensor's elements:
//
//	{"site":1,"metrics":[A1,B1,A2]}  gives  {"site":1,"metrics":[A1,A2]}  and  {"site":1,"metrics":[B1]}
//
// A driver thus reads a batch in the same way with and without a rule, and the members of an element
// cannot collide with outer members. Every element is in exactly one sensor's message or in the rest.
// Only an element under a key changes its shape: see [batch.Batch.Unkeyed].
type Split struct {
	// Problem says why some or all of the publication belongs to no sensor, or is nil.
	Problem error

	publication Publication
	match       Match
	whole       string // the name of the sensor to which the whole publication belongs, or ""
	batch       batch.Batch
	byKeys      bool
	sensors     []sensor
	unnamed     []int // indexes of batch.Elements
}

type sensor struct {
	name     string
	elements []int // indexes of batch.Elements
}

// Split finds the sensors of a publication. It reports false if Match rejects the topic, or if the publication
// only clears a retained message, as Zigbee2MQTT does for the name of a removed or renamed sensor.
func (p *Pattern) Split(publication Publication) (Split, bool) {
	if publication.Retain && len(publication.Payload) == 0 {
		return Split{}, false
	}
	match, ok := p.Match(publication.Topic)
	if !ok {
		return Split{}, false
	}

	s := Split{publication: publication, match: match, byKeys: p.byKeys}
	names := namer{parts: p.parts, match: &match}
	if p.readsPayload {
		s.group(p.each, &names)
		return s, true
	}

	if name := names.name(nil); len(name) <= MaxName {
		s.whole = name
	} else {
		s.Problem = ErrNoName
	}
	return s, true
}

// group assigns the payload's elements to sensors, in the order in which their names first appear.
func (s *Split) group(each string, names *namer) {
	elements, isJSON := batch.Read(device.JSONText(s.publication.Payload), each, s.byKeys)
	if !isJSON {
		s.Problem = ErrNotJSON
		return
	}
	s.batch = elements

	// The topic counts twice, because placeholders repeat its levels.
	perPart := partOverhead + 2*len(s.publication.Topic) + ingest.MessageSize(len(s.publication.ContentType), s.publication.Properties)
	byName, room := map[string]int{}, maxExpansion
	for i := range s.batch.Elements {
		e := &s.batch.Elements[i]
		name := names.name(e)
		at, known := byName[name]

		cost := perPart + e.Repeats(nil)
		if known {
			own := s.sensors[at].elements
			cost = e.Repeats(&s.batch.Elements[own[len(own)-1]])
		}

		switch {
		case e.IsBase(): // the following records take its fields with them
		case e.IsEmpty():
			s.unnamed = append(s.unnamed, i)
		case name == "" || len(name) > MaxName || !utf8.ValidString(name):
			s.unnamed, s.Problem = append(s.unnamed, i), ErrNoName
		case cost > room:
			s.unnamed, s.Problem = append(s.unnamed, i), ErrExpansion
		case known:
			s.sensors[at].elements, room = append(s.sensors[at].elements, i), room-cost
		default:
			byName[name] = len(s.sensors)
			s.sensors, room = append(s.sensors, sensor{name, []int{i}}), room-cost
		}
	}

	if len(s.sensors) == 1 && len(s.unnamed) == 0 && !s.byKeys {
		s.whole = s.sensors[0].name
	}
}

// Len returns the number of sensors. Their names are distinct.
func (s *Split) Len() int {
	if s.whole != "" {
		return 1
	}
	return len(s.sensors)
}

// Name returns the name of sensor i, as the gateway spells it.
func (s *Split) Name(i int) string {
	if s.whole != "" {
		return s.whole
	}
	return s.sensors[i].name
}

// Whole reports whether there is one sensor, whose message is the same that the gateway would have stored
// as its own. A caller that has that message need not call Telemetry.
func (s *Split) Whole() bool {
	return s.whole != "" && len(s.match.Properties) == 0 && barevalue.StartsDocument(s.publication.Payload)
}

// Telemetry returns the message of sensor i. The errors are those of Converter.Convert.
func (s *Split) Telemetry(i int, c Converter) (Telemetry, error) {
	p := s.publication
	if s.byKeys {
		p.Payload = s.batch.Unkeyed(s.sensors[i].elements)
	} else if s.whole == "" {
		p.Payload = s.batch.Payload(s.sensors[i].elements)
	}
	return c.Convert(p, s.match)
}

// Rest returns what stays the gateway's own: the elements without a name, and those of the refused
// sensors, which are distinct indexes. If no sensor is left, that is the original publication. Rest
// reports false if nothing stays.
func (s *Split) Rest(refused []int) (Publication, bool) {
	p := s.publication
	if len(refused) == s.Len() {
		return p, true
	}
	elements := slices.Clone(s.unnamed)
	for _, i := range refused {
		elements = append(elements, s.sensors[i].elements...)
	}
	if len(elements) == 0 {
		return Publication{}, false
	}
	slices.Sort(elements)
	p.Payload = s.batch.Payload(elements)
	return p, true
}
