package mqtttopic

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Limits of the topics and filters that take part in publish and subscribe.
const (
	MaxLength = 1024 // bytes
	MaxLevels = 64
)

// CheckTopic returns why a message cannot be published to a topic, or nil.
func CheckTopic(topic string) error {
	if err := checkText("topic", topic); err != nil {
		return err
	}
	if strings.ContainsAny(topic, "+#") {
		return errors.New("the topic contains + or #, which are allowed only in topic filters")
	}
	return nil
}

// CheckFilter returns why a text is not a valid topic filter, or nil. The filter must not have the
// prefix of a shared subscription; see [CutShare].
func CheckFilter(filter string) error {
	if err := checkText("topic filter", filter); err != nil {
		return err
	}
	return checkWildcards(filter)
}

// CheckForeignFilter is CheckFilter for a subscription at another broker, where only MQTT's own limits apply.
func CheckForeignFilter(filter string) error {
	if len(filter) > 65535 || strings.ContainsRune(filter, 0) {
		return errors.New("the topic filter must have at most 65535 bytes, and no NUL character")
	}
	return checkWildcards(filter)
}

func checkWildcards(filter string) error {
	for rest, more := filter, true; more; {
		var level string
		level, rest, more = strings.Cut(rest, "/")
		if len(level) > 1 && strings.ContainsAny(level, "+#") {
			return errors.New("+ and # must each be a whole level of the topic filter")
		}
		if level == "#" && more {
			return errors.New("# must be the last level of the topic filter")
		}
	}
	return nil
}

func checkText(what, text string) error {
	switch {
	case text == "":
		return fmt.Errorf("the %s is empty", what)
	case len(text) > MaxLength:
		return fmt.Errorf("the %s has %d bytes; at most %d are allowed", what, len(text), MaxLength)
	case strings.Count(text, "/") >= MaxLevels:
		return fmt.Errorf("the %s has %d levels; at most %d are allowed", what, strings.Count(text, "/")+1, MaxLevels)
	case !utf8.ValidString(text) || strings.IndexByte(text, 0) >= 0:
		return fmt.Errorf("the %s must be UTF-8 text without NUL characters", what)
	}
	return nil
}

// CutShare splits the filter of a shared subscription, $share/GROUP/FILTER. Any other filter is
// returned as it is, with an empty group. The error says why the text is not a valid filter of
// either kind.
func CutShare(text string) (group, filter string, err error) {
	rest, shared := strings.CutPrefix(text, "$share/")
	if !shared {
		return "", text, CheckFilter(text)
	}
	if err := checkText("topic filter", text); err != nil {
		return "", "", err
	}
	group, filter, _ = strings.Cut(rest, "/")
	if group == "" || filter == "" || strings.ContainsAny(group, "+#") {
		return "", "", errors.New("a shared subscription must have the form $share/GROUP/FILTER, without + or # in GROUP")
	}
	return group, filter, CheckFilter(filter)
}

// Match reports whether a valid filter matches a topic. A filter that begins with a wildcard does not
// match a topic that begins with $ [MQTT-4.7.2-1].
func Match(filter, topic string) bool {
	if strings.HasPrefix(topic, "$") && !strings.HasPrefix(filter, "$") {
		return false
	}
	for {
		want, filterRest, filterMore := strings.Cut(filter, "/")
		if want == "#" {
			return true
		}
		level, topicRest, topicMore := strings.Cut(topic, "/")
		switch {
		case want != "+" && want != level:
			return false
		case !topicMore:
			return !filterMore || filterRest == "#"
		case !filterMore:
			return false
		}
		filter, topic = filterRest, topicRest
	}
}

// Prefix returns a text with which every topic that matches a valid filter begins.
func Prefix(filter string) string {
	wildcard := strings.IndexAny(filter, "+#")
	if wildcard < 0 {
		return filter
	}
	if filter[wildcard] == '#' { // a/# also matches a
		return strings.TrimSuffix(filter[:wildcard], "/")
	}
	return filter[:wildcard]
}
