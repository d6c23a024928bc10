package delivery

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/postgres"
	"github.com/gemello/gemello/sinks/webhook"
)

const (
	maxSinks     = 100              // of one hub; each has its own connections and buffers on every node
	checkTimeout = 15 * time.Second // of the attempt to connect in Apply and Test

	// configurationActor is the actor of the changes that come from the configuration.
	configurationActor = "configuration"
)

// change is a definition on its way into the settings.
type change struct {
	definition.Sink
	restart bool // the sink gets a new ID and begins at From
	// changesRegistry says that a folder changes the credentials of the registry, which are not stored with the sink.
	changesRegistry bool
	// isUnreadable says that the stored definition cannot be decrypted, so that even the same definition replaces it.
	isUnreadable bool

	stored  *definition.Stored // nil: the sink is new, or its stored value cannot be decoded
	current definition.Sink    // the definition of stored; without secrets if they cannot be opened
	out     sinkapi.Applied
	losses  []string // the notes that say that the position is lost
}

func (c *change) notef(format string, args ...any) {
	c.out.Notes = append(c.out.Notes, fmt.Sprintf(format, args...))
}

func (c *change) lossf(format string, args ...any) {
	c.notef(format, args...)
	c.losses = append(c.losses, fmt.Sprintf(format, args...))
}

func invalidf(format string, args ...any) error {
	return fmt.Errorf("%w: %w", device.ErrArgument, fmt.Errorf(format, args...))
}

// Apply implements sinkapi.Sinks.
func (m *Manager) Apply(ctx context.Context, d definition.Sink, restart bool, by device.Audit) (sinkapi.Applied, error) {
	if err := m.o.Node.SharedSettings().CatchUpShared(ctx); err != nil {
		return sinkapi.Applied{}, err
	}
	c, request := m.newChange(d, restart), resource.RequestOf(ctx)
	if err := collection(m, false).Check(ctx, c.Name, m.o.Node.Setting(settings.Sink+c.Name)); err != nil {
		return c.out, err
	}
	if err := m.setAlarmTopic(c); err != nil {
		return c.out, err
	}
	if request.InFolder {
		m.completeFromFolder(c, request.DryRun)
	} else {
		c.KeepSecrets(&c.current)
	}
	if c.keepsPosition() && c.From != "" && c.From != c.current.From {
		return c.out, fmt.Errorf("%w: sink '%s' was created with from=%s and keeps its position in the topic; add --restart to begin again at %.70q, or leave out --from",
			rest.ErrConflict, c.Name, c.current.From, c.From)
	}
	if c.Webhook != "" && c.Secret == "" && !request.InFolder {
		c.Secret = webhook.NewSecret()
		c.out.Secret = c.Secret
	}
	if err := m.completeTable(ctx, c); err != nil {
		return c.out, err
	}
	sink, err := m.prepare(c)
	if err != nil {
		return c.out, err
	}
	defer sink.Close()
	if !request.InFolder || !c.isUnchanged() { // a destination that is down must not block the rest of a folder
		if err := m.check(ctx, c, sink); err != nil {
			return c.out, err
		}
	}
	if err := m.store(ctx, c, by); err != nil {
		return c.out, err
	}
	if request.DryRun {
		c.out.Secret = "" // the real call generates another
		c.out.Sink = sinkapi.Status{Name: c.Name, Topic: c.Topic, Kind: c.Kind(), Destination: c.Destination(), State: sinkapi.Starting}
		return c.out, nil
	}
	if list := m.List(ctx, func(name, _ string) bool { return name == c.Name }); len(list) > 0 {
		c.out.Sink = list[0]
	}
	return c.out, nil
}

// check verifies the topic and the destination of a prepared change, and notes what the user should know.
func (m *Manager) check(ctx context.Context, c *change, sink sinks.Sink) error {
	if err := m.o.Log.CheckRead(ctx, c.Topic); err != nil {
		return err
	}
	if err := m.checkTopic(ctx, c); err != nil {
		return err
	}
	if advice := m.revisionAdvice(&c.Sink, c.Kind()); advice != "" && c.Kind() == definition.KindPostgres {
		return invalidf("%s", advice)
	} else if advice != "" {
		c.notef("%s", advice)
	}
	if advice := m.repairAdvice(&c.Sink, c.Kind(), time.Time{}); advice != "" {
		c.notef("%s", advice)
	}
	if c.Topic == m.o.Hub+".events" && len(m.o.Node.Registry.TypeFields()) > 0 {
		c.notef("this topic has the messages as they were sent, without the conversions of device types; to deliver readings, " +
			"run gemello pipeline apply readings --query 'SELECT deviceId, $time, * INTO readings FROM devices', and give the sink --topic readings")
	}
	if err := m.checkDestination(ctx, c, sink); err != nil {
		// The error is not wrapped, so that a destination's timeout is not taken for one of the hub.
		return invalidf("sink %s was not saved, because its destination (%s) failed the check: %v", c.Name, c.Destination(), err)
	}
	if c.Registry != "" && c.Registry != c.current.Registry {
		c.notef("the sink first contacts the registry when it has a row to deliver; %s then reports any problem", shellword.Gemello("sink", "show").Operands(c.Name))
	}
	if c.S3SessionToken != "" {
		c.notef("the S3 key is temporary; when the key expires, the sink waits until you apply it again with a new key")
	}
	if warner, ok := sink.(sinks.Warner); ok && !resource.RequestOf(ctx).Planning() {
		c.out.Notes = append(c.out.Notes, warner.Warnings()...)
	}
	if warning := m.tagWarning(&c.Sink); warning != "" {
		c.notef("warning: %s", warning)
	}
	return nil
}

// checkDestination tries the connection. A dry run leaves out the parts of the check that write.
func (m *Manager) checkDestination(ctx context.Context, c *change, sink sinks.Sink) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	switch request := resource.RequestOf(ctx); {
	case !request.DryRun:
		return sink.Check(ctx)
	case c.Files != "":
		c.notef("the hub checks that it can write the files only when the sink is applied")
		return nil
	case c.Kafka == definition.LocalKafka && request.Planning(): // an earlier step may create the target topic
		return m.guardOf(&c.Sink)(ctx, "")
	}
	d := c.Sink
	d.Quiet, d.AtLeastOnce = "", true // the check would create a topic, or begin a transaction
	sink, err := m.o.Build(d)
	if err != nil {
		return err
	}
	defer sink.Close()
	return sink.Check(ctx)
}

// Configure stores a sink of the node's configuration. Unlike Apply, Configure accepts a
// destination that is down and a topic that does not exist yet, because neither may keep a node
// from starting. The configuration describes the whole sink, so no stored secret is kept.
func (m *Manager) Configure(ctx context.Context, d definition.Sink) error {
	for attempt := 1; ; attempt++ {
		c := m.newChange(d, false)
		if err := m.setAlarmTopic(c); err != nil {
			return err
		}
		if c.Webhook != "" && c.Secret == "" {
			// A generated secret could not be shown to anybody, but one from Apply may be in use.
			c.Secret = c.current.Secret
		}
		if c.keepsPosition() && c.From != "" && c.From != c.current.From {
			c.notef("the sink exists and keeps its position, so the new value of from is ignored; run gemello sink apply with --restart to begin again")
			c.From = ""
		}
		if err := m.completeTable(ctx, c); err != nil {
			return err
		}
		sink, err := m.prepare(c)
		if err != nil {
			return err
		}
		sink.Close()
		err = m.store(ctx, c, device.Audit{Actor: configurationActor})
		if errors.Is(err, errChanged) && attempt < 5 { // the nodes of a cluster may start together
			continue
		}
		if err == nil && c.out.Result == sinkapi.Updated {
			c.notef("the configuration file has overwritten a different version of the sink; to keep an edit, make it in the file")
		}
		for _, note := range c.out.Notes {
			m.o.Logger.Warn(note, "sink", c.Name)
		}
		return err
	}
}

func (m *Manager) newChange(d definition.Sink, restart bool) *change {
	c := &change{Sink: d, restart: restart, out: sinkapi.Applied{Notes: []string{}}}
	if len(c.Key) == 0 {
		c.Key = nil // as after a round trip through JSON
	}
	if value := m.o.Node.Setting(settings.Sink + d.Name); value != nil {
		c.stored, _ = definition.DecodeStored(value) // a broken value is replaced
	}
	if len(c.Email) == 0 {
		c.Email = nil
	}
	if len(c.Tags) == 0 {
		c.Tags = nil
	}
	if len(c.KafkaExtensions) == 0 {
		c.KafkaExtensions = nil
	}
	if c.stored != nil {
		var err error
		if c.current, err = m.open(c.stored); err != nil {
			c.current, c.isUnreadable = c.stored.Definition, true
		}
	}
	return c
}

// keepsPosition reports whether the change continues where the stored sink is.
func (c *change) keepsPosition() bool {
	return c.stored != nil && !c.restart && c.Topic == c.current.Topic && c.Kind() == c.stored.Kind
}

// isUnchanged reports whether a prepared change would alter nothing.
func (c *change) isUnchanged() bool {
	return c.keepsPosition() && !c.changesRegistry && !c.isUnreadable && reflect.DeepEqual(c.WithoutDefaults(), c.current.WithoutDefaults())
}

// prepare completes and validates the definition, and builds its sink.
func (m *Manager) prepare(c *change) (sinks.Sink, error) {
	if c.keepsPosition() && c.From == "" {
		c.From = c.current.From
	}
	if err := c.Validate(); err != nil {
		return nil, invalidf("%w", err)
	}
	if c.Authorization == definition.NoAuthorization {
		c.Authorization = ""
	}
	if c.Headers == definition.NoHeaders {
		c.Headers = ""
	}
	for _, pem := range []*string{&c.SMTPCA, &c.KafkaCA, &c.KafkaCert} {
		if *pem == definition.NoCA {
			*pem = ""
		}
	}
	if c.Postgres != "" {
		c.Postgres = postgres.WithDefaultMode(c.Postgres, c.current.Postgres)
	}
	c.Sink = c.WithDefaults()
	switch {
	case m.o.Log.Closed(m.o.Hub, c.Topic) || !(users.User{Role: users.Viewer}).MayRead(m.o.Hub, c.Topic):
		return nil, invalidf("topic %s contains the hub's internal state, so no sink can read it; for the messages of devices, use %s",
			c.Topic, eventlog.HubTopic(m.o.Hub, eventlog.TopicEvents))
	case c.Action != "" && eventlog.OwnTopic(m.o.Hub, c.Topic):
		return nil, invalidf("an action cannot read topic %s, because devices decide what it contains; use the results of a query", c.Topic)
	case c.MQTT != "" && eventlog.OwnTopic(m.o.Hub, c.Topic):
		return nil, invalidf("an MQTT sink cannot read topic %s, because devices decide what it contains; use the results of a query", c.Topic)
	case c.MQTT != "" && m.o.Gateway:
		return nil, invalidf("an edge gateway has no MQTT broker; create the sink on the hub")
	}
	sink, err := m.o.Build(c.Sink)
	if err != nil {
		return nil, invalidf("%v", err)
	}
	return sink, nil
}

// checkTopic rejects a topic that neither exists nor is about to be created.
func (m *Manager) checkTopic(ctx context.Context, c *change) error {
	if c.Alarms {
		_, err := m.o.Topics.CheckAlarmTopic(ctx)
		return err
	}
	if resource.RequestOf(ctx).Planning() {
		return nil
	}
	err := m.o.FindTopic(ctx, c.Topic)
	if !errors.Is(err, device.ErrNoObject) {
		return err
	}
	// A sink that reaches devices may come before its query, so that its topic is protected from the beginning.
	if c.keepsPosition() || c.ReachesDevices() || len(m.o.Node.Catalog.QueriesInto(c.Topic)) > 0 || slices.Contains(m.o.Node.Plan().Routing.Topics(), c.Topic) {
		c.notef("topic %s does not exist yet; the sink starts when the topic is created", c.Topic)
		return nil
	}
	return fmt.Errorf("%w (apply the pipeline that writes the topic first, or create the topic with gemello topic create)", err)
}

var errChanged = fmt.Errorf("%w: the sink was changed by another request at the same time; try again", rest.ErrConflict)

// store writes a prepared change to the settings, unless the change would alter nothing.
func (m *Manager) store(ctx context.Context, c *change, by device.Audit) error {
	if err := m.ensureAlarmTopic(ctx, c); err != nil {
		return err
	}
	if err := m.introduceRegistry(ctx, c, by); err != nil {
		return err
	}
	next := &definition.Stored{ID: strings.ToLower(rand.Text()), Created: m.o.Now().UTC()}
	if !c.keepsPosition() {
		start, err := m.resolveStart(ctx, &c.Sink)
		if err != nil {
			return err
		}
		if len(start.Offsets) > 0 {
			next.StartTopic, next.StartOffsets = start.TopicID[:], start.Offsets
		}
		m.noteBacklog(ctx, c, start)
	}
	c.describe(resource.RequestOf(ctx).InFolder)
	key, collection := settings.Sink+c.Name, collection(m, false)
	if c.restart {
		collection.Action = "restart"
	}
	err := m.o.Node.TransactSettings(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		s := *next
		latest, _ := definition.DecodeStored(values[key])
		switch {
		case (latest == nil) != (c.stored == nil) || latest != nil && !bytes.Equal(latest.Sealed, c.stored.Sealed):
			// The kept secrets and the check were those of another definition.
			return nil, cmp.Or(collection.Check(ctx, c.Name, values[key]), errChanged)
		case c.out.Result == sinkapi.Unchanged:
			_, entries, err := collection.Put(ctx, values, c.Name, latest, by)
			return entries, err
		case c.keepsPosition():
			s = *latest
		case latest != nil:
			s.Paused, s.Shift = latest.Paused, latest.Shift
		default:
			s.Shift = quietestShift(values, m.o.Node.Partitions())
		}
		c.carryKafka(&s, latest)
		if err := checkStaysAlarmSink(values, c, by); err != nil {
			return nil, err
		}
		s.Version = definition.StoredVersion
		s.SecretGenerated = c.out.Secret != "" || (latest != nil && latest.SecretGenerated && c.Secret == c.current.Secret)
		if err := m.seal(&s, &c.Sink); err != nil {
			return nil, err
		}
		effect, entries, err := collection.Put(ctx, values, c.Name, &s, by)
		if err == nil {
			effect.Losses = c.losses
			effect.Costs = slices.DeleteFunc(slices.Clone(c.out.Notes), func(note string) bool { return slices.Contains(c.losses, note) })
		}
		return entries, err
	})
	m.reconcile()
	return err
}

// noteBacklog warns if a webhook begins with old rows, which its receiver would take for new alerts.
func (m *Manager) noteBacklog(ctx context.Context, c *change, start sinks.Start) {
	if c.Webhook == "" || c.From == definition.FromNow {
		return
	}
	ranges, _ := m.o.Log.Offsets(ctx, c.Topic) // a topic that does not exist yet has no backlog
	var backlog int64                          // includes transaction markers
	for partition, r := range ranges {
		backlog += m.o.Log.Gaps(c.Topic, partition).Count(max(r.Start, start.Offsets[partition]), r.Stable)
	}
	if backlog > 0 {
		c.notef("the webhook first receives a backlog of up to %d old rows that topic %s already has; to post only new rows, apply the sink with --restart --from now", backlog, c.Topic)
	}
}

// describe sets the result of the change, and notes what happens to the sink's position.
func (c *change) describe(inFolder bool) {
	c.out.Result = sinkapi.Updated
	switch {
	case c.stored == nil:
		c.out.Result = sinkapi.Created
		return
	case inFolder && !c.keepsPosition(): // a folder's notes have no earlier values, which may come from variables
		c.lossf("the sink loses its position and begins again at %s, so records can be skipped or arrive twice", c.From)
	case c.restart:
		c.lossf("the sink forgets its position and begins again at %s; records that it has already delivered can arrive a second time", c.From)
	case c.Topic != c.current.Topic:
		c.lossf("the topic has changed from %s to %s, so the sink begins again at %s", c.current.Topic, c.Topic, c.From)
	case c.Kind() != c.stored.Kind:
		c.lossf("the kind has changed from %s to %s, so the sink begins again at %s", c.stored.Kind, c.Kind(), c.From)
	case c.isUnchanged():
		c.out.Result = sinkapi.Unchanged
	case c.Destination() != c.stored.Destination && c.Action != "":
		c.notef("the action has changed from %s to %s; the sink continues at its position", c.stored.Destination, c.Action)
	case c.Destination() != c.stored.Destination && !c.Alarms && inFolder:
		c.notef("the sink continues at its position, so the new destination does not receive the records that are already delivered")
	case c.Destination() != c.stored.Destination && !c.Alarms:
		c.notef("the destination was %s; the sink continues at its position, so the new destination does not receive the records that are already delivered (add --restart to deliver them again)", c.stored.Destination)
	}
	if c.Kafka != "" && c.Destination() == c.stored.Destination && c.Format != c.current.Format {
		c.notef("the format has changed from %s to %s, so the readers of topic %s get records in both formats", c.current.Format, c.Format, c.KafkaTopic)
	}
	if c.current.Retain && (c.MQTT != c.current.MQTT || !c.Retain) {
		c.notef("the retained messages that the sink has published to %s stay in the broker; remove them with gemello mqtt clear", c.current.MQTT)
	}
	if c.current.Authorization != "" && c.Webhook != "" && c.Authorization == "" && !inFolder {
		c.notef("the posts no longer have an Authorization header; the stored value is kept only while the URL stays the same")
	}
	if c.current.Headers != "" && c.Webhook != "" && c.Headers == "" && !inFolder {
		c.notef("the posts no longer have the headers of --headers; the stored headers are kept only while the URL stays the same")
	}
	if c.stored.Paused {
		c.notef("the sink is paused; run %s to continue", shellword.Gemello("sink", "resume").Operands(c.Name))
	}
}

// resolveStart returns the offsets that From stands for at this moment. All nodes must use the same
// offsets, whenever they start their workers.
func (m *Manager) resolveStart(ctx context.Context, d *definition.Sink) (sinks.Start, error) {
	switch d.From {
	case definition.FromStart:
		return sinks.Start{}, nil
	case definition.FromNow:
		return sinks.StartNow(ctx, m.o.Log, d.Topic)
	}
	_, now := m.o.Log.Now()
	at, err := definition.StartTime(d.From, now)
	switch {
	case err != nil:
		return sinks.Start{}, invalidf("from: expected %v", err)
	case at.After(now.Add(time.Minute)):
		return sinks.Start{}, invalidf("from: %s is in the future; use now to deliver only new records", d.From)
	case at.Unix() <= 0: // the log gives negative times a meaning of their own
		return sinks.Start{}, nil
	}
	return sinks.StartAt(ctx, m.o.Log, d.Topic, at)
}
