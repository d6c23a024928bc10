package delivery

import "context"

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
type Exports struct{ manager *Manager }

// SinkProblems returns why some of the named alarm sinks do not deliver.
func (e *Exports) SinkProblems(ctx context.Context, names []string) map[string]string {
	if e.manager == nil {
		return nil
	}
	return e.manager.alarmSinkProblems(ctx, names)
}
