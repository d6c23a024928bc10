package logusers

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
)

const (
	// lookEvery is how often the log looks for a hub that is new, and retries after a failure.
	lookEvery = 500 * time.Millisecond
	// readTimeout keeps a damaged settings topic from blocking the start of the log.
	readTimeout = 30 * time.Second
)

// Log is a running log with the users of a hub.
type Log struct {
	logserver.Server

	wanted string // the name of the hub, or "" for the only one
	logger *slog.Logger
	client *eventlog.Log
	stop   context.CancelFunc
	done   sync.WaitGroup
	stored atomic.Pointer[[]string] // hubs, for callers without the turn

	turn     chan struct{} // holds a token while the settings are read; guards the following
	hubs     []string      // all hubs that the log stores
	hub      string        // the hub whose settings are followed, or ""
	topicID  [16]byte      // of the settings topic
	position int64
	values   map[string][]byte // the settings of users, sinks and claimed topics
}

// Start starts a log with the users of the named hub. If hub is empty, the log uses the only hub
// that it stores, as soon as there is one.
func Start(ctx context.Context, o logserver.Options, hub string) (*Log, error) {
	l := &Log{wanted: hub, logger: o.Logger, turn: make(chan struct{}, 1), values: map[string][]byte{}}
	if l.logger == nil {
		l.logger = slog.New(slog.DiscardHandler)
	}
	l.stored.Store(new([]string))
	o.RefreshAccounts, o.Urgency = l.refresh, l.urgency
	var err error
	if l.Server, err = logserver.Start(ctx, o); err != nil {
		return nil, err
	}
	if l.client, err = eventlog.Open(ctx, eventlog.Options{Server: l.Server, ClientID: "gemello-log-users", Logger: o.Logger}); err != nil {
		l.Server.Close()
		return nil, err
	}
	_ = l.refresh(ctx) // follow repeats a failed read and logs the error
	l.publish()        // The log waits for this call before it accepts connections.
	ctx, l.stop = context.WithCancel(context.WithoutCancel(ctx))
	l.done.Go(func() { l.follow(ctx) })
	return l, nil
}

// Close stops the log.
func (l *Log) Close() error {
	l.stop()
	l.done.Wait()
	l.client.Close()
	return l.Server.Close()
}

// follow applies changes of the settings until ctx ends.
func (l *Log) follow(ctx context.Context) {
	failing := false
	for {
		var written <-chan struct{}
		period := lookEvery
		l.turn <- struct{}{} // A login holds the turn for a few seconds at most.
		topic := eventlog.HubTopic(l.hub, eventlog.TopicSettings)
		<-l.turn
		if _, ok := l.Topic(topic); ok && !failing {
			written, period = l.Watch(topic, 0), 2*lookEvery // changes need no look
		}
		err := l.refresh(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			l.logger.Warn("cannot read the hub's users; the log keeps trying", "err", err)
		}
		failing = err != nil
		select {
		case <-ctx.Done():
			return
		case <-written:
		case <-pause.NextTick(period):
		}
	}
}

// refresh reads the settings to their end, and gives the log what has changed.
func (l *Log) refresh(ctx context.Context) error {
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	changed := l.chooseHub()
	defer func() {
		if changed {
			l.publishLocked()
		}
	}()
	topic, ok := l.Topic(eventlog.HubTopic(l.hub, eventlog.TopicSettings))
	if topic.ID != l.topicID { // The hub is another one, or was deleted or restored.
		l.topicID, l.position, l.values, changed = topic.ID, 0, map[string][]byte{}, true
	}
	if !ok {
		return nil
	}
	start, end, err := l.Stable(topic.Name, 0)
	if err != nil {
		return fmt.Errorf("cannot get the offsets of topic %s: %w", topic.Name, err)
	}
	// The records are applied only if all were read, so the log never sees half of a change.
	read := map[string][]byte{}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	err = l.client.ReadRange(ctx, topic.Name, 0, max(start, l.position), end, func(r *eventlog.Record) error {
		if key := string(r.Key); strings.HasPrefix(key, users.SettingPrefix) || strings.HasPrefix(key, settings.Sink) || key == settings.AlarmTopic || settings.IsTopicClaim(key) {
			read[key] = slices.Clone(r.Value)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot read topic %s: %w", topic.Name, err)
	}
	for key, value := range read {
		if l.values[key], changed = value, true; value == nil {
			delete(l.values, key)
		}
	}
	l.position = end
	return nil
}

// chooseHub finds the hubs that the log stores, and the one whose users it accepts. It reports
// whether either has changed. A hub stays chosen when a second hub is added.
func (l *Log) chooseHub() (changed bool) {
	var hubs []string
	for _, t := range l.Topics() {
		if hub, ok := strings.CutSuffix(t.Name, logserver.HubTopic); ok && hub != "" {
			if _, ok := l.Topic(eventlog.HubTopic(hub, eventlog.TopicSettings)); ok {
				hubs = append(hubs, hub)
			}
		}
	}
	slices.Sort(hubs)
	hub := l.wanted
	switch {
	case hub != "":
	case slices.Contains(hubs, l.hub):
		hub = l.hub
	case len(hubs) == 1:
		hub = hubs[0]
	}
	if hub == l.hub && slices.Equal(hubs, l.hubs) {
		return false
	}
	if l.wanted == "" && len(hubs) > 1 {
		l.logger.Warn("the log stores several hubs, but accepts the users of at most one; choose that hub with --hub", "hubs", hubs, "accepted", hub)
	}
	l.hub, l.hubs = hub, hubs
	l.stored.Store(&hubs)
	return true
}

func (l *Log) publish() {
	l.turn <- struct{}{}
	defer func() { <-l.turn }()
	l.publishLocked()
}

// publishLocked gives the log its accounts and protected topics. The caller has the turn.
func (l *Log) publishLocked() {
	l.Protect(settings.ProtectedTopics(l.values), settings.ClaimedTopics(l.hub, l.values)...)
	l.SetAccounts(l.hub, accountsOf(l.hub, l.hubs, l.values, l.logger))
}
