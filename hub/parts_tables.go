package hub

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/rows"
)

// editionTimeout limits the waits for the log and for the members of a group, because the caller may have no time limit yet.
const editionTimeout = 20 * time.Second

// Peeker returns [Parts.Past] for a feature that lists the columns of sources, or nil if the node has no such service.
func (p *Parts) Peeker() pastsql.Peeker {
	peeker, _ := p.Past.(pastsql.Peeker)
	return peeker
}

// PastEdition returns a text that changes when records of a source stop being visible to a user: when history
// is deleted, when the topic is deleted, and when a device leaves the user's group or is created again.
func (p *Parts) PastEdition(ctx context.Context, user users.User, source string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, editionTimeout)
	defer cancel()
	edited, err := p.Actors.SharedSettings().HistoryEdition(ctx)
	if err != nil {
		return "", fmt.Errorf("cannot find out whether history was deleted: %w%.0w", err, device.ErrUnavailable)
	}
	if source != history.Devices && source != pastsql.Twins {
		topic, err := p.Log.Topic(ctx, source)
		if err != nil && !errors.Is(err, eventlog.ErrNoTopic) { // a restore can leave only a topic's history
			return "", fmt.Errorf("%w%.0w", err, device.ErrUnavailable)
		}
		return fmt.Sprintf("%x %s", topic.ID, edited), nil
	}
	if !user.Limited() {
		return edited, nil
	}
	members, err := group.Watch(ctx, p.Groups, user.Devices)
	if err != nil {
		return "", err
	}
	defer members.Close()
	return fmt.Sprintf("%d %s", members.Epoch(), edited), members.Err()
}

// ResultColumns returns the columns of the pipelines' queries that write to a topic. Unlike
// [Parts.DeclaredColumns], it leaves out what sinks take from the headers of records.
func (p *Parts) ResultColumns(topic string) []rows.Column {
	return rows.OfQueries(p.Actors.QueriesInto(topic)...)
}

// TypeFields returns the fields that the hub's device types declare.
func (p *Parts) TypeFields() []registry.TypeField { return p.Actors.Registry.TypeFields() }
