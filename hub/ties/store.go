package ties

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/eventlog"
)

const version = 1

// stored is the setting of one topic (docs/internals/formats/settings.md).
type stored struct {
	Version int `json:"version"`
	group.Tie
	eventlog.Identity
	// Trusted has the origins that the hub could not prove when the admin named the column.
	Trusted []string `json:"trusted,omitempty"`
}

// Store reads and changes the ties of a hub. It has no state of its own.
type Store struct {
	Node *actors.Node
	Log  *eventlog.Log
	Hub  string
}

// Of returns the tie of a topic, or the zero value. It does not check that the tie still holds.
func (s Store) Of(topic string) group.Tie { return s.load(topic).Tie }

// load returns the zero value for a setting that is damaged or from a newer release, which then ties nothing.
func (s Store) load(topic string) (t stored) {
	if json.Unmarshal(s.Node.SharedSettings().Get(settings.TopicTie+topic), &t) != nil || t.Version != version {
		return stored{}
	}
	return t
}

// Check returns why a topic cannot get a tie, or nil.
func (s Store) Check(topic string, tie group.Tie) error {
	if eventlog.OwnTopic(s.Hub, topic) {
		return fmt.Errorf("%w: topic %s belongs to the hub, and only the result topic of a pipeline can be tied", device.ErrArgument, topic)
	}

	w, err := s.writersOf(topic, tie)
	if err != nil {
		return fmt.Errorf("%w: cannot tie topic %s, because %w", device.ErrArgument, topic, err)
	}
	for _, origin := range w.unproven {
		if tag, isTag := strings.CutPrefix(origin, tagPrefix); isTag && tie.Tag == "" {
			tag, _, _ = strings.Cut(tag, " ")
			return fmt.Errorf("%w: the column %s has no device IDs, because it comes from %s; use the tie %[2]s=tags.%[4]s", device.ErrArgument, tie.Column, origin, tag)
		}
	}

	return nil
}

// Set stores a checked tie for an existing topic. The zero value removes the tie, also of a deleted topic.
func (s Store) Set(ctx context.Context, topic string, tie group.Tie) (err error) {
	shared, entry := s.Node.SharedSettings(), settings.Entry{Key: settings.TopicTie + topic}
	switch {
	case !tie.IsZero():
		entry.Value, err = s.encode(ctx, topic, tie)
	case !shared.Has(entry.Key):
		return nil
	}
	if err != nil {
		return err
	}

	return shared.Put(ctx, entry, settings.Entry{Key: settings.TiesEdited, Value: fmt.Appendf(nil, `{"id":%q}`, rand.Text())})
}

func (s Store) encode(ctx context.Context, topic string, tie group.Tie) ([]byte, error) {
	id, err := s.identify(ctx, topic)
	if err != nil {
		return nil, err
	}

	w, _ := s.writersOf(topic, tie) // after an edit since the check, the tie does not hold
	return json.Marshal(stored{Version: version, Tie: tie, Identity: id, Trusted: w.unproven})
}

func (s Store) identify(ctx context.Context, topic string) (eventlog.Identity, error) {
	id, err := s.Log.Identify(ctx, topic, eventlog.NamesOf(s.Hub).DeviceLog)
	if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
		return id, fmt.Errorf("cannot look up topic %s: %w%.0w", topic, err, device.ErrUnavailable)
	}
	return id, err
}

// BrokenError says why the tie of a topic does not hold. Its text names no pipeline, so a limited user may see it.
type BrokenError struct {
	Topic string
	// Reason can follow "because". It is only for users who may see pipelines.
	Reason string
}

func (e *BrokenError) Error() string {
	return fmt.Sprintf("%v: the hub cannot tell which rows of topic %s belong to your group; ask an admin to run '%s'", rest.ErrForbidden, e.Topic, shellword.Gemello("topic", "show").Operands(e.Topic))
}

func (e *BrokenError) Unwrap() error { return rest.ErrForbidden }

// Layout returns where the rows of a topic have the value of its tie. The error is a [*BrokenError] if the topic has no
// tie that holds.
func (s Store) Layout(ctx context.Context, topic string) (Layout, error) {
	if err := s.Node.SharedSettings().CatchUpShared(ctx); err != nil { // another node may have just stored an edit
		return Layout{}, fmt.Errorf("cannot look up the tie of topic %s: %w%.0w", topic, err, device.ErrUnavailable)
	}

	t := s.load(topic)
	if t.IsZero() {
		return Layout{}, &BrokenError{topic, "the topic has no tie"}
	}

	id, err := s.identify(ctx, topic)
	switch {
	case id.LogID == "":
		return Layout{}, err
	case id.Replaces(t.Identity):
		return Layout{}, &BrokenError{topic, "the topic was deleted after it had been tied"}
	}

	w, err := s.writersOf(topic, t.Tie)
	if err != nil {
		return Layout{}, &BrokenError{topic, err.Error()}
	}
	for _, origin := range w.unproven {
		if !slices.Contains(t.Trusted, origin) {
			return Layout{}, &BrokenError{topic, fmt.Sprintf("no admin has confirmed that the column %s may come from %s", t.Column, origin)}
		}
	}
	return Layout{Tie: t.Tie, Keys: w.keys, Lookback: w.lookback}, nil
}
