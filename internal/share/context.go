package share

import "context"

type holderKey struct{}

// NewContext returns a context whose work is charged to the holder.
func NewContext(ctx context.Context, h Holder) context.Context {
	return context.WithValue(ctx, holderKey{}, h)
}

// FromContext returns the holder that was given to [NewContext]. Work without a holder is the hub's
// own, such as a step of a job, and may use the places that are reserved for admins.
func FromContext(ctx context.Context) Holder {
	if h, ok := ctx.Value(holderKey{}).(Holder); ok {
		return h
	}
	return Hub("hub")
}
