package mqtttopic

import "strings"

// IsAzure reports whether a topic or filter belongs to Azure's conventions, for any device.
// Such a topic is never generic: storing a misspelled twin request, or a message that is addressed
// as another device's, as telemetry would hide the mistake. Other topics below devices/ are generic,
// because firmware uses that prefix too.
func IsAzure(topic string) bool {
	if !strings.HasPrefix(topic, "$") && !strings.HasPrefix(topic, "devices/") {
		return false
	}
	levels := strings.SplitN(topic, "/", 7)
	switch {
	case levels[0] == "$iothub", levels[0] == "$dps":
		return true
	case levels[0] != "devices" || len(levels) < 4:
		return false
	}
	levels = levels[2:]
	if levels[0] == "modules" && len(levels) > 2 {
		if levels = levels[2:]; levels[0] == "inputs" {
			return true
		}
	}
	if levels[0] != "messages" || len(levels) < 2 {
		return false
	}
	kind, _, _ := strings.Cut(levels[1], "?")
	return kind == "events" || strings.EqualFold(kind, "devicebound")
}
