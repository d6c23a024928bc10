package delivery

import (
	"context"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/sinks/definition"
)

// deleteWait is how long Delete waits for this node's worker to stop.
const deleteWait = 5 * time.Second

// SetPaused implements sinkapi.Sinks.
func (m *Manager) SetPaused(ctx context.Context, name string, paused bool, by device.Audit) error {
	action := "pause"
	if !paused {
		action = "resume"
	}
	// Resuming a paused sink must not hide a loss that nobody has been able to see yet.
	return m.update(ctx, name, action, by, func(s *definition.Stored) bool {
		switch {
		case s.Paused != paused:
			s.Paused = paused
		case !paused && s.Lost > 0:
			s.Lost, s.LostAt = 0, time.Time{}
		default:
			return false
		}
		return true
	})
}

// update changes a stored sink, unless edit returns false. An empty action leaves no record in the audit trail.
func (m *Manager) update(ctx context.Context, name, action string, by device.Audit, edit func(*definition.Stored) bool) error {
	defer m.reconcile()
	return m.o.Node.TransactSettings(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		value := values[settings.Sink+name]
		if value == nil {
			return nil, sinkapi.ErrNoSink(name)
		}
		s, err := definition.DecodeStored(value)
		if err != nil || !edit(s) {
			return nil, err
		}
		e := settings.Entry{Key: settings.Sink + name}
		if action != "" {
			e.Audit = &device.SettingChange{Setting: e.Key, Action: action, Object: "sinks/" + name, Audit: by}
		}
		e.Value, err = json.Marshal(s)
		return []settings.Entry{e}, err
	})
}

// Delete implements sinkapi.Sinks.
func (m *Manager) Delete(ctx context.Context, name string, force bool, by device.Audit) error {
	err := m.o.Node.TransactSettings(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		effect, entries, err := collection(m, false).Delete(ctx, values, name, by)
		if err != nil {
			return nil, err
		}
		if err := checkNotNotified(values, name, "add --force"); err != nil && !force && !resource.RequestOf(ctx).Planning() {
			return nil, err
		}
		effect.Losses = []string{"the sink's position is deleted, and the records that still wait are not delivered"}
		return entries, nil
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return err
	}
	m.reconcile()
	m.mu.Lock()
	r := m.stopping[name]
	m.mu.Unlock()
	if r != nil {
		select {
		case <-r.done:
		case <-ctx.Done():
		case <-time.After(deleteWait):
		}
	}
	return nil
}
