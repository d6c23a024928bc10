package eventlog

import "context"

type sharedSyncKey struct{}

// WithSharedSync returns a context for a commit that nobody waits for. Such a commit may wait
// for a short time, so that it shares a disk sync with messages and with other commits.
func WithSharedSync(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedSyncKey{}, true)
}
