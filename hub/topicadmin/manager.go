package topicadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/ties"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/rows"
)

// Manager implements topicapi.Manager. All fields but Histories are required.
type Manager struct {
	Config *config.Config
	Log    *eventlog.Log
	Node   *actors.Node
	Topics api.Topics
	// Readers returns the readers of a topic that belong to features, such as sinks.
	Readers   func(ctx context.Context, topic string) []topicapi.Reader
	Histories Histories
	Ties      ties.Store
	// Users returns the users of the hub.
	Users func() *users.Directory
	// Declared returns the columns of a topic that are known without reading a record.
	Declared func(topic string) []rows.Column
	// NoteRepairs adds notes if a topic is not kept long enough for the repairs of pipelines.
	NoteRepairs func(context.Context, *topicapi.Detail) error
	// KafkaPort returns the port on which clients should read.
	KafkaPort func() (topicapi.Port, error)
	// Graph returns who reads and writes what.
	Graph func(context.Context, users.User) (resource.Graph, error)

	editing sync.Mutex // see Exclusively
}

var _ topicapi.Manager = (*Manager)(nil)

// Port implements topicapi.Manager.
func (m *Manager) Port(ctx context.Context, topic string) (topicapi.Port, error) {
	if err := m.Topics.Find(ctx, topic); err != nil {
		return topicapi.Port{}, err
	}
	if topic == eventlog.NamesOf(m.Config.Hub).DeviceLog || strings.HasPrefix(topic, eventlog.WebhookPrefix(m.Config.Hub)) {
		return topicapi.Port{}, fmt.Errorf("%w: Kafka clients cannot read the hub's topic %s; use gemello tail instead", device.ErrArgument, topic)
	}

	port, err := m.KafkaPort()
	if err == nil && port.Separate {
		port.Embedded, err = m.Log.IsGemello(ctx, topic)
	}
	port.Corrected = m.Node.Catalog.IsCorrected(topic)
	sinks, _ := m.Node.StoredSinks() // a sink that cannot be decoded does not run
	for _, s := range sinks {
		port.Upserts = port.Upserts || (s.Definition.Upsert && s.WritesOwnTopic(topic))
	}
	return port, err
}

// Create implements topicapi.Manager.
func (m *Manager) Create(ctx context.Context, topic string, c topicapi.Change, by device.Audit) error {
	if err := m.Log.CheckNewTopic(ctx, m.Config.Hub, topic); err != nil {
		return fmt.Errorf("%w: cannot create topic %s: %w; choose another name", device.ErrArgument, topic, err)
	}
	if m.hasAlarms(topic) {
		return fmt.Errorf("%w: cannot create topic %s, because the hub writes its alarm events there; choose another name", device.ErrArgument, topic)
	}
	switch _, err := m.Log.Topic(ctx, topic); {
	case err == nil:
		if _, err := m.current(ctx, topic); errors.Is(err, device.ErrPrecondition) {
			return err
		}
		return fmt.Errorf("%w: topic %s already exists; change it with gemello topic set", rest.ErrConflict, topic)
	case !errors.Is(err, eventlog.ErrNoTopic):
		return explain(err)
	}
	if err := cmp.Or(m.checkHistory(topic, c.Compacted, c), m.checkTie(topic, c.Tie)); err != nil {
		return err
	}
	spec := eventlog.TopicSpec{Name: topic, Partitions: cmp.Or(c.Partitions, 1), Compacted: c.Compacted}
	if c.Retention != topicapi.DefaultRetention {
		spec.Retention = c.Retention
	}
	if c.Bytes > 0 {
		spec.RetentionBytes = c.Bytes / int64(spec.Partitions)
	}
	next := Describe(topic, changed(topicapi.Change{Partitions: 1, History: m.historyOf(topic)}, c))
	return m.commit(ctx, "create", nil, next, by, func() error {
		if err := m.hideEarlierRows(ctx, topic); err != nil { // a Kafka client may have deleted an earlier topic
			return err
		}
		if err := m.Log.EnsureTopics(ctx, spec); err != nil {
			return explain(err)
		}
		return cmp.Or(m.alterHistory(ctx, topic, c.History), m.alterTie(ctx, topic, cmp.Or(c.Tie, group.Untied)))
	})
}

// current describes a topic, and checks the condition of the request.
func (m *Manager) current(ctx context.Context, topic string) (topicapi.Detail, error) {
	d, err := m.describe(ctx, topic)
	if err != nil {
		return d, err
	}
	return d, resource.RequestOf(ctx).Check(d.Resource.Ref, d.Resource)
}

// Set implements topicapi.Manager.
func (m *Manager) Set(ctx context.Context, topic string, c topicapi.Change, by device.Audit) error {
	request := resource.RequestOf(ctx)
	d, err := m.current(ctx, topic)
	if err == nil && request.InFolder {
		c, err = changeToFile(&d, c)
	}
	if err == nil {
		err = cmp.Or(m.checkHistory(topic, d.Compacted, c), m.checkTie(topic, c.Tie))
	}
	if err == nil {
		err = m.checkChange(ctx, &d, c)
	}
	if err == nil && c.History > 0 {
		err = m.Log.CheckRead(ctx, topic)
	}
	if err == nil && request.DryRun && c.Partitions > d.Partitions {
		err = m.Log.CheckGrow(ctx, topic)
	}
	if err == nil && request.DryRun && (c.Retention != 0 || c.Bytes != 0) {
		err = m.Log.CheckConfigure(ctx, topic)
	}
	if err != nil {
		return err
	}
	next, wanted := d.Resource, changed(d.Settings, c)
	// The settings show neither a limit that the topic inherits, nor what the log does not report.
	isHidden := (c.Bytes == topicapi.Unlimited && d.Retention.Bytes > 0) || d.Retention.Milliseconds == 0
	// The same tie again confirms the present pipelines.
	if wanted != d.Settings || isHidden || c.Tie != "" {
		next = Describe(topic, wanted)
		m.price(ctx, request.Effect(next.Ref), &d, wanted)
	}
	return m.commit(ctx, "change", d.Resource, next, by, func() error {
		if err := m.alter(ctx, topic, d, c); err != nil {
			return err
		}
		return cmp.Or(m.alterHistory(ctx, topic, c.History), m.alterTie(ctx, topic, c.Tie))
	})
}

// alter applies a checked change to the topic that d describes.
func (m *Manager) alter(ctx context.Context, topic string, d topicapi.Detail, c topicapi.Change) (err error) {
	if c.Partitions > d.Partitions {
		if err := m.Log.GrowTopic(ctx, topic, c.Partitions); err != nil {
			return explain(err)
		}
		// Kafka limits each partition, so the limit for the whole topic must be divided again.
		d.Partitions, c.Bytes = c.Partitions, cmp.Or(c.Bytes, max(d.Settings.Bytes, d.Retention.Bytes))
	}
	if c.Retention == topicapi.DefaultRetention && d.Own {
		c.Retention = time.Duration(m.Config.Log.Retention) // The default of an external Kafka cluster may differ.
	}
	set := func(name string, value int64) error {
		return m.Log.AlterConfig(ctx, topic, name, strconv.FormatInt(value, 10))
	}
	switch c.Retention {
	case 0:
	case topicapi.DefaultRetention:
		err = m.Log.ResetConfig(ctx, topic, eventlog.ConfigRetention)
	case topicapi.Forever:
		err = set(eventlog.ConfigRetention, -1)
	default:
		err = set(eventlog.ConfigRetention, c.Retention.Milliseconds())
	}
	switch {
	case err != nil || c.Bytes == 0:
	case c.Bytes == topicapi.Unlimited:
		err = set(eventlog.ConfigRetentionBytes, -1)
	default:
		err = set(eventlog.ConfigRetentionBytes, c.Bytes/int64(d.Partitions))
	}
	return explain(err)
}

// checkChange returns why a change must not be made to a topic, or nil.
func (m *Manager) checkChange(ctx context.Context, d *topicapi.Detail, c topicapi.Change) error {
	names := eventlog.NamesOf(m.Config.Hub)
	switch {
	case c.Compacted && !d.Compacted:
		return fmt.Errorf("%w: topic %s already exists, and only a new topic can be compacted; create another topic", device.ErrArgument, d.Topic)
	case d.Compacted && (c.Retention != 0 || c.Bytes != 0):
		return fmt.Errorf("%w: topic %s keeps the newest record of each key, so it has no retention to change", device.ErrArgument, d.Topic)
	case d.Own && d.Topic != names.Events && d.Topic != names.Late && d.Topic != names.DeadLetter:
		return fmt.Errorf("%w: the hub manages topic %s itself; set log.retention to change its retention", device.ErrArgument, d.Topic)
	case c.Partitions == 0 || c.Partitions == d.Partitions:
		return nil
	case d.Own:
		return fmt.Errorf("%w: topic %s belongs to the hub, and must have as many partitions as the setting log.partitions specifies", device.ErrArgument, d.Topic)
	case m.hasAlarms(d.Topic):
		return fmt.Errorf("%w: topic %s must have one partition, which keeps the hub's alarm events in order", device.ErrArgument, d.Topic)
	case c.Partitions < d.Partitions:
		return fmt.Errorf("%w: topic %s has %d partitions, and partitions cannot be removed; create another topic", device.ErrArgument, d.Topic, d.Partitions)
	}
	return m.checkGrowth(ctx, d)
}

// checkGrowth returns why a topic must not gain partitions, or nil. Pipelines follow a key that moves.
// Sinks and compaction rely on the order of a key's records, which holds only within one partition.
func (m *Manager) checkGrowth(ctx context.Context, d *topicapi.Detail) error {
	users, err := m.usersOf(ctx, d, false)
	if err != nil || users == "" {
		return err
	}
	if d.Compacted || slices.ContainsFunc(d.Readers, func(r topicapi.Reader) bool { return r.Kind == topicapi.SinkReader }) {
		return fmt.Errorf("%w: cannot add partitions to topic %s, which is compacted or has a sink, because keys would move to other partitions while it is used by %s; "+
			"remove these first, or create another topic", rest.ErrConflict, d.Topic, users)
	}
	refusal, err := m.Node.CheckGrowth(ctx, d.Topic, d.Partitions)
	if refusal != "" {
		return fmt.Errorf("%w: cannot add partitions to topic %s, because %s", rest.ErrConflict, d.Topic, refusal)
	}
	return err
}

// Delete implements topicapi.Manager.
func (m *Manager) Delete(ctx context.Context, topic string, force bool, by device.Audit) error {
	if eventlog.OwnTopic(m.Config.Hub, topic) || m.Log.Closed(m.Config.Hub, topic) || strings.HasPrefix(topic, "__") {
		return fmt.Errorf("%w: topic %s belongs to the hub and cannot be deleted", device.ErrArgument, topic)
	}
	if m.hasAlarms(topic) {
		return fmt.Errorf("%w: topic %s has the hub's alarm events and cannot be deleted; to remove old events, shorten its retention with gemello topic set", device.ErrArgument, topic)
	}
	request, hasHistory := resource.RequestOf(ctx), m.historyOf(topic) > 0
	// A history outlasts its topic in a restore, or if a Kafka client deletes the topic.
	d, missing := m.current(ctx, topic)
	if missing != nil && (!hasHistory || !errors.Is(missing, device.ErrNoObject)) {
		return missing
	}
	if err := m.checkOtherHubs(ctx, topic, force); err != nil {
		return err
	}
	if !force {
		users, err := m.usersOf(ctx, &topicapi.Detail{Topic: topic}, true)
		if err != nil {
			return err
		}
		if users != "" {
			return fmt.Errorf("%w: topic %s is used by %s; remove these first, or delete the topic anyway with --force", rest.ErrConflict, topic, users)
		}
		if hasHistory && !request.InFolder { // a folder asks for consent to the loss
			return fmt.Errorf("%w: topic %s has a history, which would be deleted too; to delete both, add --force", rest.ErrConflict, topic)
		}
	}
	if request.DryRun {
		if err := m.Log.CheckDelete(ctx, topic); err != nil {
			return err
		}
	}
	old, loss := cmp.Or(d.Resource, Describe(topic, defaults())), "all records of the topic are deleted"
	if hasHistory {
		loss += ", and so is its history"
	}
	request.Effect(old.Ref).Losses = []string{loss}
	return m.commit(ctx, "delete", old, nil, by, func() error {
		if missing == nil {
			if err := m.Log.DeleteTopics(ctx, topic); err != nil {
				return explain(err)
			}
		}
		if err := cmp.Or(m.hideEarlierRows(ctx, topic), m.alterTie(ctx, topic, group.Untied)); err != nil || !hasHistory {
			return err
		}
		return m.Histories.Delete(ctx, topic)
	})
}

// hasAlarms reports whether the hub has claimed a topic for its alarm events.
func (m *Manager) hasAlarms(topic string) bool { return m.Node.SharedSettings().IsAlarmTopic(topic) }

// checkOtherHubs refuses a topic that belongs to another hub on the same log. A device log without
// checkpoints belongs to no hub: a pipeline of an earlier release has created it, and force deletes it.
func (m *Manager) checkOtherHubs(ctx context.Context, topic string, force bool) error {
	names, err := m.Log.TopicNames(ctx)
	for _, name := range names {
		if hub, ok := strings.CutSuffix(name, "."+eventlog.TopicDeviceLog); ok && hub != m.Config.Hub && eventlog.OwnTopic(hub, topic) {
			if force && !slices.Contains(names, eventlog.HubTopic(hub, eventlog.TopicCheckpoints)) {
				continue
			}
			return fmt.Errorf("%w: topic %s belongs to the hub %s, which shares this log", device.ErrArgument, topic, hub)
		}
	}
	return explain(err)
}

// usersOf lists the pipelines, routes and sinks that use a topic, for an error message. With
// groups, the list includes the consumer groups that have members.
func (m *Manager) usersOf(ctx context.Context, d *topicapi.Detail, groups bool) (string, error) {
	if err := m.addHubUsers(ctx, d); err != nil {
		return "", err
	}
	users := d.Writers
	for _, r := range d.Readers {
		users = append(users, r.Kind+" "+r.Name)
	}
	if groups {
		if resource.RequestOf(ctx).Planning() {
			users = nil // the folder removes these before it deletes the topic
		}
		readers, err := m.groupsOf(ctx, d.Topic)
		if err != nil && !eventlog.Refused(err) {
			return "", explain(err)
		}
		for _, g := range readers {
			if g.Active {
				users = append(users, "consumer group "+g.Name)
			}
		}
	}
	return shortList(users), nil
}

// audited records a change in the audit trail, and then makes the change.
func (m *Manager) audited(ctx context.Context, action, topic string, by device.Audit, change func() error) error {
	record := device.SettingChange{Setting: "topic/" + topic, Action: action, Object: "topics/" + topic, Audit: by}
	if err := m.Node.AuditSettings(ctx, record); err != nil {
		return err
	}
	err := change()
	if err != nil {
		settings.AuditFailure(ctx, m.Node.AuditSettings, record)
	}
	return err
}

// explain classifies an error of the log, so that the caller sees the log's reason.
func explain(err error) error {
	switch {
	case err == nil:
		return nil
	case eventlog.Denied(err):
		return fmt.Errorf("the event log refused the request: %w%.0w", err, rest.ErrConflict)
	case eventlog.Refused(err):
		return fmt.Errorf("the event log refused the request: %w; check the permissions of the node's Kafka user and the limits of the log%.0w", err, rest.ErrConflict)
	}
	return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
}
