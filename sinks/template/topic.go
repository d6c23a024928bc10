package template

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/sinks/rows"
)

// Topic is an MQTT topic with placeholders, such as results/{{deviceId}}.
//
// Every topic of the template has the levels that the template has. It has no wildcard, does not
// begin with $, and is none of Azure's topics. A row with a value that would break these rules has no
// topic. The value is not escaped instead, because MQTT has no escapes, and two values could then
// share a topic.
type Topic struct{ parts }

// singleBraces matches a placeholder that is written as in an MQTT rule, such as {id}.
var singleBraces = regexp.MustCompile(`\{[\w.$]+\}`)

// ParseTopic parses the template of a topic.
func ParseTopic(text string) (*Topic, error) {
	all, err := split(text, nil)
	if err != nil {
		return nil, err
	}
	var sample strings.Builder
	for _, p := range all {
		if sample.WriteString(p.text); p.value != nil {
			sample.WriteByte('x')
		}
	}
	if all.Uses(".") {
		return nil, errors.New("a topic cannot contain the whole row ({{.}}); name a column, as in results/{{deviceId}}")
	}
	if err := checkTopic(sample.String()); err != nil {
		return nil, err
	}
	// Both are valid topics, but a sink with one would seem to work while no subscriber gets its rows.
	if strings.Contains(sample.String(), "://") {
		return nil, errors.New("expected an MQTT topic such as results/{{deviceId}}, not a URL; the hub publishes only to its own clients, and cannot send to another broker")
	}
	if singleBraces.MatchString(sample.String()) {
		return nil, errors.New("a placeholder needs two pairs of braces and the name of a column, as in results/{{deviceId}}")
	}
	return &Topic{all}, nil
}

// Render returns the topic for a row. The error says what is wrong with the row.
func (t *Topic) Render(r *Row) (string, error) {
	if r.Err != nil && len(t.Columns()) > 0 {
		return "", r.Err
	}
	var topic strings.Builder
	for _, p := range t.parts {
		if topic.WriteString(p.text); p.value == nil {
			break
		}
		switch v := p.value(r); {
		case len(v.Text) == 0 || v.Kind == rows.Null:
			return "", fmt.Errorf("the row has no value for {{%s}} in the MQTT topic", p.name)
		case v.Kind == rows.Nested:
			return "", fmt.Errorf("the value of {{%s}} in the MQTT topic must be text or a number, not %.40s", p.name, v.JSON)
		case topic.Len()+len(v.Text) > mqtttopic.MaxLength:
			return "", fmt.Errorf("the value of {{%s}} makes the MQTT topic longer than %d bytes", p.name, mqtttopic.MaxLength)
		case strings.ContainsAny(string(v.Text), "/+#"):
			return "", fmt.Errorf("the value %.60q of {{%s}} contains /, + or #, which would add a level or a wildcard to the MQTT topic", v.Text, p.name)
		default:
			topic.Write(v.Text)
		}
	}
	if err := checkTopic(topic.String()); err != nil {
		return "", fmt.Errorf("cannot use the row's MQTT topic %.100q: %w", topic.String(), err)
	}
	return topic.String(), nil
}

func checkTopic(topic string) error {
	switch err := mqtttopic.CheckGeneric(topic); {
	case err != nil:
		return err
	case topic[0] == '$':
		return errors.New("topics that begin with $ are reserved")
	case strings.ContainsFunc(topic, endsConnections):
		return errors.New("the topic contains a control character or a Unicode noncharacter")
	}
	return nil
}

// endsConnections reports whether a client may close its connection when a topic has the character
// (MQTT 5, section 1.5.4). A retained message with such a topic would lock that client out.
func endsConnections(r rune) bool {
	return unicode.IsControl(r) || unicode.Is(unicode.Noncharacter_Code_Point, r)
}
