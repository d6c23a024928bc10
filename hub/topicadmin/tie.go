package topicadmin

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/hub/ties"
	"github.com/gemello/gemello/internal/shellword"
)

// checkTie returns why a topic must not get a value of [topicapi.Change.Tie], or nil.
func (m *Manager) checkTie(topic, text string) error {
	tie, _ := group.ParseTie(text) // only the empty text is invalid here, and it changes nothing
	if tie.IsZero() {
		return nil
	}
	return m.Ties.Check(topic, tie)
}

// alterTie applies a checked value of [topicapi.Change.Tie].
func (m *Manager) alterTie(ctx context.Context, topic, text string) error {
	if text == "" {
		return nil
	}

	tie, _ := group.ParseTie(text) // the text has been checked
	return m.Ties.Set(ctx, topic, tie)
}

// noteTie adds a note if the topic's tie no longer holds.
func (m *Manager) noteTie(ctx context.Context, d *topicapi.Detail) error {
	if d.Tie == "" {
		return nil
	}

	_, err := m.Ties.Layout(ctx, d.Topic)
	broken, isBroken := errors.AsType[*ties.BrokenError](err)
	if !isBroken {
		return err
	}

	d.NoteOnPipelines(fmt.Sprintf("Limited users cannot read the rows of their groups, because %s. If the tie is right, run '%s'.", broken.Reason, shellword.Gemello("topic", "set").Operands(d.Topic).With("--tie", d.Tie)))
	return nil
}
