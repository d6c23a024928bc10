package connlimit

import (
	"context"

	"github.com/gemello/gemello/internal/share"
)

type identifyKey struct{}

// WithIdentify returns a context for the requests of an HTTP connection. [Identify] calls identify.
func WithIdentify(ctx context.Context, identify func(share.Holder) error) context.Context {
	return context.WithValue(ctx, identifyKey{}, identify)
}

// Identify tells the listener whose credentials an HTTP request has. A handler must call Identify
// as soon as it has checked the credentials, because the request has the short deadlines of a
// stranger until then. The error is a [*share.Refusal] if the caller already has its share of the
// listener's requests. Identify does nothing for a request that came through no listener.
func Identify(ctx context.Context, caller share.Holder) error {
	if identify, ok := ctx.Value(identifyKey{}).(func(share.Holder) error); ok {
		return identify(caller)
	}
	return nil
}
