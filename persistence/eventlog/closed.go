package eventlog

import "slices"

// ClosedTopic reports whether a topic holds internal state of the hub, which users must not
// read. The device log is not closed: it is the audit trail.
func ClosedTopic(hub, name string) bool {
	if name == HubTopic(hub, TopicDeviceLog) {
		return false
	}
	own := AllHubTopics(hub, 1, HubTopicOptions{})
	return slices.ContainsFunc(own, func(t TopicSpec) bool { return t.Internal && t.Name == name })
}
