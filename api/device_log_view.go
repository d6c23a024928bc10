package api

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql"
)

// Only admins can read the device log as it is stored, because it contains sealed keys and is the
// audit trail. But it is also the only topic with every device message, and the console shows
// telemetry and device activity from it. So users with users.ReadHub get a view of the device log
// from the operations and feeds that pass each record through a topicView. A limited user's view
// has only the records of the group's devices.

// viewOperations are the operations that offer the view. list_fields reads only device messages.
var viewOperations = []string{"tail_topic", "list_fields"}

// permitView is permit for a reader that offers the view of the device log.
func (a *Admin) permitView(c *rest.Call, right users.Right, topic string) error {
	// A limited user needs no topic pattern for the fields of the devices' messages.
	ownFields := c.User.Limited() && c.Operation == "list_fields" && strings.EqualFold(topic, sql.DevicesSource)
	if ownFields || topic == a.deviceLog() && c.User.MayInGroup(users.ReadHub) {
		return a.PermitInGroup(c, right)
	}
	return a.PermitInGroup(c, right, topic)
}

func (a *Admin) deviceLog() string { return a.o.HubName + ".device-log" }

// withAlarmTopics returns a user with the current name of the topic of alarm events. The name counts
// even before the hub has claimed it, so that no stream is open when the first event arrives.
func (a *Admin) withAlarmTopics(u users.User) users.User {
	if u.Limited() && a.o.AlarmTopic != nil {
		u.AlarmTopics = []string{a.o.AlarmTopic()}
	}
	return u
}

// topicView shows one user the records of one topic. The zero value shows all records as they are.
type topicView struct {
	redacts  bool           // the topic is the device log, and the user is no admin
	members  group.Members  // nil unless the view is limited to a group
	gateways group.Gateways // may be nil
}

// openView returns the view of a topic that the user may read. The caller must close it.
func (a *Admin) openView(ctx context.Context, c *rest.Call, topic string) (v topicView, err error) {
	v.redacts = topic == a.deviceLog() && !c.User.MayRead(a.o.HubName, topic)
	if !v.redacts || !c.User.Limited() {
		return v, nil
	}
	v.gateways = a.o.SensorGateways
	if v.members, err = group.Watch(ctx, a.o.Groups, c.Group.String()); err != nil {
		return topicView{}, err
	}
	return v, nil
}

func (v topicView) close() {
	if v.members != nil {
		v.members.Close()
	}
}

// limit makes a request read only the records of the group, so that other records neither use up its
// limits nor count as skipped. The request's Accept and Progress must already be set.
func (v topicView) limit(r *TailRequest) {
	if v.members == nil {
		return
	}
	accept, progress := r.Accept, r.Progress
	r.Accept = func(record *TopicRecord) bool {
		record = v.show(record) // a condition must not test what the view leaves out
		return record != nil && (accept == nil || accept(record))
	}
	r.Progress = func(p TailProgress) error {
		if err := v.members.Err(); err != nil {
			return err
		}
		p.Skipped = 0
		return progress(p)
	}
}

// show returns a record as the user may see it, or nil if the user must not see it.
func (v topicView) show(r *TopicRecord) *TopicRecord {
	switch {
	case !v.redacts:
		return r
	case v.members == nil:
		return redacted(r)
	case !group.Owns(v.members, string(r.Key), originOf(r)):
		return nil
	case v.gateways != nil && isCall(r) && slices.Contains(v.gateways.Shared(v.members), string(r.Key)):
		return nil
	}
	return redactedInGroup(r)
}

// isCall reports whether a record can have the topic or the body of something that was sent to a device.
func isCall(r *TopicRecord) bool {
	return slices.Contains([]string{device.KindCommand, device.KindReceive, device.KindMethod}, kindOfRecord(r))
}

// originOf returns the time that decides which of the devices with one ID a record belongs to. A deleted
// device can still send for a moment, or for long to an offline gateway, so its generation counts if the
// record names it.
func originOf(r *TopicRecord) time.Time {
	return cmp.Or(group.CreationOf(recordHeader(r, device.HeaderGeneration)), r.Timestamp)
}

// redactedInGroup returns a record of one of the group's devices as a limited user may see it, or nil.
func redactedInGroup(r *TopicRecord) *TopicRecord {
	// The module $edgeHub reports a gateway's clients.
	if !slices.Contains(kindsInGroup, kindOfRecord(r)) || recordHeader(r, device.HeaderModule) == ingroup.HubModule {
		return nil
	}
	view := *redacted(r)
	view.Headers = slices.DeleteFunc(slices.Clone(view.Headers), func(h RecordHeader) bool { return !slices.Contains(headersInGroup, h.Key) })
	return &view
}

// A limited user sees only these kinds of records and these headers. Others can name a gateway, a
// calling device, or the jobs and configurations of the whole hub.
var (
	kindsInGroup = []string{
		device.KindTelemetry, device.KindTwin, device.KindReported, device.KindIdentity, device.KindConnected, device.KindDisconnected,
		device.KindMethod, device.KindCommand, device.KindReceive, device.KindSettle, device.KindPurge, device.KindDue,
	}
	headersInGroup = []string{
		device.HeaderKind, device.HeaderModule, device.HeaderBag, device.HeaderAuth, device.HeaderGeneration, device.HeaderModel, device.HeaderClock,
		device.HeaderMessageID, device.HeaderTopic, device.HeaderOutcome, device.HeaderReplace, device.HeaderReadings,
		device.HeaderSince, device.HeaderUntil,
	}
)

func kindOfRecord(r *TopicRecord) string {
	return cmp.Or(recordHeader(r, device.HeaderKind), device.KindTelemetry)
}

// redacted returns a record of the device log without keys and audit details, or nil for a setting.
func redacted(r *TopicRecord) *TopicRecord {
	view := *r
	switch kindOfRecord(r) {
	case device.KindTelemetry:
		return r
	case device.KindSetting:
		return nil
	case device.KindTwin, device.KindReported, device.KindCommand, device.KindMethod:
	default:
		view.Value = nil
	}
	view.Headers = slices.DeleteFunc(slices.Clone(r.Headers), func(h RecordHeader) bool {
		return slices.Contains([]string{device.HeaderCredential, device.HeaderAddress, device.HeaderAudit, device.HeaderRequest, device.HeaderLock}, h.Key)
	})
	return &view
}

// viewOf returns a record of a topic as the user may see it, or nil if the user must not see it. The
// caller must have checked that the record's device is in the user's group.
func (a *Admin) viewOf(u users.User, topic string, r *TopicRecord) *TopicRecord {
	if u.Limited() && topic == a.deviceLog() {
		return redactedInGroup(r)
	}
	return topicView{redacts: topic == a.deviceLog() && !u.MayRead(a.o.HubName, topic)}.show(r)
}

// openSource implements [pipelineapi.Options.OpenSource].
func (a *Admin) openSource(ctx context.Context, c *rest.Call, topic string) (pipelineapi.Source, error) {
	if strings.EqualFold(topic, sql.DevicesSource) { // the devices' messages, whatever topic patterns match the word
		if err := a.PermitInGroup(c, users.ReadHub); err != nil {
			return pipelineapi.Source{}, err
		}
		topic = a.deviceLog()
	}
	format, err := a.payloadOf(ctx, c, topic)
	if err != nil {
		return pipelineapi.Source{}, err
	}
	view, err := a.openView(ctx, c, topic)
	if err != nil {
		return pipelineapi.Source{}, err
	}
	source := pipelineapi.Source{Format: format, Close: view.close}
	if view.members != nil {
		source.Senders = func(id string, arrival time.Time) bool { return group.Owns(view.members, id, arrival) }
	}
	return source, nil
}
