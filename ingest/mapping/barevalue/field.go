package barevalue

import "strings"

// DistinctField is like Field, but keeps apart the values of firmware whose topics end alike. A last
// level that is a number or "state" says nothing about the value, so the name includes the level before
// it. A channel's number before the last level is part of the name too.
//
//	porch/sensor/humidity/state    humidity
//	shellies/ID/relay/0            relay_0
//	shellies/ID/relay/0/power      relay_0_power
func DistinctField(topic, deviceName string) string {
	last, rest := cutLevel(topic, deviceName)
	if last == "" {
		return Field(topic, deviceName)
	}
	before, rest := cutLevel(rest, deviceName)
	if last == "state" && before != "" {
		last = before
		before, rest = cutLevel(rest, deviceName)
	}
	switch {
	case before == "":
		return last
	case isNumber(before):
		if kind, _ := cutLevel(rest, deviceName); kind != "" {
			return kind + "_" + before + "_" + last
		}
		return before + "_" + last
	case isNumber(last):
		return before + "_" + last
	}
	return last
}

// cutLevel returns the last level of a topic that is not empty, and the levels before it. It stops at
// the device's name, before which there is only a prefix such as "stat".
func cutLevel(topic, deviceName string) (level, rest string) {
	topic = strings.TrimRight(topic, "/")
	slash := strings.LastIndexByte(topic, '/')
	if level = topic[slash+1:]; level == deviceName {
		return "", ""
	}
	return level, topic[:max(slash, 0)]
}

func isNumber(level string) bool { return strings.Trim(level, "0123456789") == "" }
