package pipeline

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Names gives names of a script the topics that they stand for. It is kept as the text of a
// JSON object with sorted members, so that definitions can be compared.
type Names string

// NamesOf returns the names of a map.
func NamesOf(m map[string]string) Names {
	if len(m) == 0 {
		return ""
	}
	b, err := json.Marshal(m) // sorted
	if err != nil {
		panic(err) // a map of strings
	}
	return Names(b)
}

// Map returns the topics by name.
func (n Names) Map() map[string]string {
	m := map[string]string{}
	if n != "" && json.Unmarshal([]byte(n), &m) != nil {
		return map[string]string{} // only its own methods make one
	}
	return m
}

// MarshalJSON writes an object.
func (n Names) MarshalJSON() ([]byte, error) {
	if n == "" {
		return []byte("{}"), nil
	}
	return []byte(n), nil
}

// UnmarshalJSON reads an object.
func (n *Names) UnmarshalJSON(b []byte) error {
	var m map[string]string
	if err := json.Unmarshal(b, &m); err != nil {
		return err
	}
	*n = NamesOf(m)
	return nil
}

// String writes what UnmarshalText reads: name=topic,… or, where that would be ambiguous, the
// object.
func (n Names) String() string {
	m := n.Map()
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(m)) {
		if strings.ContainsAny(name+m[name], "=,{") || strings.TrimSpace(name) != name {
			return string(n)
		}
		pairs = append(pairs, name+"="+m[name])
	}
	return strings.Join(pairs, ",")
}

// UnmarshalText reads name=topic,name=topic.
func (n *Names) UnmarshalText(b []byte) error {
	text := strings.TrimSpace(string(b))
	if strings.HasPrefix(text, "{") {
		if n.UnmarshalJSON(b) != nil {
			return errNames
		}
		return nil
	}
	m := map[string]string{}
	for pair := range strings.SplitSeq(text, ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		name, topic, ok := strings.Cut(pair, "=")
		name, topic = strings.TrimSpace(name), strings.TrimSpace(topic)
		if _, twice := m[name]; !ok || twice || name == "" || topic == "" {
			return errNames
		}
		m[name] = topic
	}
	*n = NamesOf(m)
	return nil
}

var errNames = errors.New("comma-separated name=topic pairs, with each name only once")

// validate checks the topics of names.
func (n Names) validate(key string) *Error {
	for name, topic := range n.Map() {
		if name == "" || topic == "" || len(topic) > 249 {
			return &Error{Key: key, Value: fmt.Sprintf("%s=%s", name, topic), Allowed: "name=topic, where the name appears in the query and the topic has 1 to 249 characters"}
		}
	}
	return nil
}
