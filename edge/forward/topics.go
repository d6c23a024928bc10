package forward

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Priorities is the number of upstream priorities. Priority 0 is the highest.
const Priorities = manifest.DefaultPriority + 1

// UpstreamTopic returns the topic of the messages that wait for the hub with a priority. In this
// and the following functions, hub is the name of the gateway's own node.
func UpstreamTopic(hub string, priority int) string {
	return eventlog.EdgeStorePrefix(hub) + "upstream." + priorityName(priority)
}

func priorityName(priority int) string {
	if priority == manifest.DefaultPriority {
		return "default"
	}
	return strconv.Itoa(priority)
}

// DroppedTopic returns the topic that has an empty record for each message that was not stored.
func DroppedTopic(hub string) string { return eventlog.EdgeStorePrefix(hub) + "dropped" }

// InputTopic returns the topic of the messages that wait for an input of a module.
// [eventlog.EdgeStoreTopic] gives its settings.
func InputTopic(hub, module, input string) string {
	return inputPrefix(hub) + escape(module) + "." + escape(input)
}

// ParseInputTopic is the inverse of [InputTopic]. It reports false for any other topic.
func ParseInputTopic(hub, topic string) (module, input string, ok bool) {
	names := strings.ReplaceAll(strings.TrimPrefix(topic, inputPrefix(hub)), "_", "%")
	module, input, _ = strings.Cut(names, ".")
	// A malformed name becomes empty, and then the comparison fails.
	module, _ = url.PathUnescape(module)
	input, _ = url.PathUnescape(input)
	if InputTopic(hub, module, input) != topic {
		return "", "", false
	}
	return module, input, true
}

func inputPrefix(hub string) string { return eventlog.EdgeStorePrefix(hub) + "input." }

// escape writes each byte other than a letter, a digit or a hyphen as _XX.
func escape(name string) string {
	var b []byte
	for _, c := range []byte(name) {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' {
			b = append(b, c)
		} else {
			b = fmt.Appendf(b, "_%02X", c)
		}
	}
	return string(b)
}
