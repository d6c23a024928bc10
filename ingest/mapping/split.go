package mapping

import (
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping/barevalue"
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
// Bytes are copied and never encoded again, so large numbers keep their digits.
type Split struct {
	// Problem says why some or all of the publication belongs to no sensor, or is nil.
	Problem error

	publication Publication
	match       Match // has a name if the whole publication belongs to one sensor
	batch       batch
	sensors     []sensor
	unnamed     []int // indexes of batch.elements
}

type sensor struct {
	name     string
	elements []int // indexes of batch.elements
}

// Split finds the sensors of a publication. It reports false if Match rejects the topic, or if the publication
// only clears a retained message, as Zigbee2MQTT does for the name of a removed or renamed sensor.
func (p *Pattern) Split(publication Publication) (Split, bool) {
	if publication.Retain && len(publication.Payload) == 0 {
		return Split{}, false
	}
	match, ok := p.Match(publication.Topic)
	s := Split{publication: publication, match: match}
	switch {
	case !ok:
	case len(match.Name) > MaxName:
		s.match.Name, s.Problem = "", ErrNoName
	case p.nameFrom != "":
		s.batch = readBatch(device.JSONText(publication.Payload), p.each)
		s.group(p.nameFrom)
	}
	return s, ok
}

// group assigns the batch's elements to sensors, in the order in which their names first appear.
func (s *Split) group(nameFrom string) {
	// The topic counts twice, because placeholders repeat its levels.
	perPart := partOverhead + 2*len(s.publication.Topic) + ingest.MessageSize(len(s.publication.ContentType), s.publication.Properties)
	byName, room := map[string]int{}, maxExpansion
	for i, e := range s.batch.elements {
		name := nameAt(e.text, nameFrom)
		at, known := byName[name]
		cost := len(e.in.before) + len(e.in.after)
		if !known {
			cost += perPart
		} else if own := s.sensors[at].elements; s.batch.elements[own[len(own)-1]].in == e.in {
			cost = 0
		}
		switch {
		case e.text == nil:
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
	if s.batch.elements == nil && s.batch.before == nil {
		s.Problem = ErrNotJSON
	} else if len(s.sensors) == 1 && len(s.unnamed) == 0 {
		s.match.Name = s.sensors[0].name
	}
}

// Len returns the number of sensors. Their names are distinct.
func (s *Split) Len() int {
	if s.match.Name != "" {
		return 1
	}
	return len(s.sensors)
}

// Name returns the name of sensor i, as the gateway spells it.
func (s *Split) Name(i int) string {
	if s.match.Name != "" {
		return s.match.Name
	}
	return s.sensors[i].name
}

// Whole reports whether there is one sensor, whose message is the same that the gateway would have stored
// as its own. A caller that has that message need not call Telemetry.
func (s *Split) Whole() bool {
	return s.match.Name != "" && len(s.match.Properties) == 0 && barevalue.StartsDocument(s.publication.Payload)
}

// Telemetry returns the message of sensor i. The errors are those of Converter.Convert.
func (s *Split) Telemetry(i int, c Converter) (Telemetry, error) {
	p := s.publication
	if s.match.Name == "" {
		p.Payload = s.batch.payload(s.sensors[i].elements)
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
	p.Payload = s.batch.payload(elements)
	return p, true
}
