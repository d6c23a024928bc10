package alarmapi

import (
	"context"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
)

// View has all alarms, or those of a group of devices. [engine.View] describes the methods.
type View interface {
	List(ctx context.Context, f tracker.Filter) (tracker.Page, error)
	Status(ctx context.Context) (engine.Status, error)
	Acknowledge(ctx context.Context, rule, key, by, note string) (alarm.Alarm, error)
	AcknowledgeAll(ctx context.Context, rule, by, note string) (int, error)
	Clear(ctx context.Context, c tracker.Clearing) (alarm.Alarm, error)
}

// Engine has the state of the alarms. [engine.Engine] describes the methods.
type Engine interface {
	View
	Mute(ctx context.Context, rule, key string, d time.Duration) (until time.Time, err error)
	Sync(ctx context.Context) error
}

// Options are the dependencies of the routes. All fields are required.
type Options struct {
	Rules  *rules.Registry
	Engine Engine
	Log    *eventlog.Log
	// Topic returns the name of the topic of alarm events, and whether the hub has claimed the topic.
	Topic func() (name string, claimed bool)
	// SetTopic chooses the topic of alarm events.
	SetTopic func(ctx context.Context, name string, by device.Audit) error
	// Audit returns when the records are durable in the audit trail.
	Audit func(context.Context, ...device.SettingChange) error
	// AdmitSearch limits how many requests read the topic at a time.
	AdmitSearch func(context.Context) (*share.Lease, error)
	Now         func() time.Time
	// Groups finds the devices of limited users, and InGroup returns the alarms of those devices.
	Groups  group.Finder
	InGroup func(*group.Group) View
	// SinkProblems returns why some of the named sinks do not deliver. It may be nil.
	SinkProblems func(ctx context.Context, names []string) map[string]string
	// WhySkipped returns the reasons for which any rule skips rows of a topic. It may be nil.
	WhySkipped func(topic string) []string
	// Describe returns the labels of devices, as far as it finds them in time. It may be nil.
	Describe func(ctx context.Context, ids, tags []string) map[string]alarm.Device
}

type handlers struct{ Options }

// Routes returns the routes of alarm rules and alarms.
func Routes(o Options) []rest.Route {
	h := &handlers{o}
	read := func(path, name string, handle func(context.Context, *rest.Call) error) rest.Route {
		return rest.Route{Method: http.MethodGet, Path: path, Name: name, Right: users.ReadTopics, Topic: h.topicName, Group: rest.Filtered, Handle: handle}
	}
	return []rest.Route{
		{Method: http.MethodGet, Path: "alarm-rules", Name: "list_alarm_rules", Right: users.ReadHub, Group: rest.Filtered, Handle: h.listRules},
		{Method: http.MethodGet, Path: "alarm-rules/{rule}", Name: "get_alarm_rule", Right: users.ReadHub, Group: rest.Filtered, Handle: h.getRule},
		{Method: http.MethodPut, Path: "alarm-rules/{rule}", Name: "put_alarm_rule", Right: users.Operate, Edits: true, Handle: h.putRule},
		{Method: http.MethodDelete, Path: "alarm-rules/{rule}", Name: "delete_alarm_rule", Right: users.Operate, Edits: true, Handle: h.deleteRule},
		read("alarms", "list_alarms", h.list),
		read("alarms/summary", "alarm_summary", h.summary),
		read("alarms/events", "list_alarm_events", h.events),
		{Method: http.MethodGet, Path: "alarms/topic", Name: "get_alarm_topic", Right: users.ReadTopics, Topic: h.topicName, Handle: h.getTopic},
		{Method: http.MethodPut, Path: "alarms/topic", Name: "put_alarm_topic", Right: users.Operate, Handle: h.putTopic},
		{Method: http.MethodPost, Path: "alarms/acknowledge", Name: "acknowledge_alarm", Right: users.Operate, Group: rest.Filtered, Handle: h.acknowledge},
		{Method: http.MethodPost, Path: "alarms/clear", Name: "clear_alarm", Right: users.Operate, Group: rest.Filtered, Handle: h.clear},
		{Method: http.MethodPost, Path: "alarms/mute", Name: "mute_alarm", Right: users.Operate, Group: rest.Filtered, Handle: h.mute},
	}
}

// Topic names the topic of alarm events.
type Topic struct {
	Topic string `json:"topic"`
}

func (h *handlers) topicName() string {
	name, _ := h.Topic()
	return name
}

func (h *handlers) getTopic(ctx context.Context, c *rest.Call) error {
	h.catchUp(ctx)
	return reply(c, Topic{h.topicName()})
}

func (h *handlers) putTopic(ctx context.Context, c *rest.Call) error {
	var in Topic
	if err := Decode(c, &in); err != nil {
		return err
	}
	if err := h.SetTopic(ctx, in.Topic, c.Audit); err != nil {
		return err
	}
	return reply(c, in)
}
