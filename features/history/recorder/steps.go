package recorder

import "context"

// workKey is the key of the context value that names the current work for [Options.Step].
type workKey struct{}

// begin reports the beginning of some work. The caller calls end when the work is over.
func (o *Options) begin(ctx context.Context, work string) (_ context.Context, end func()) {
	ctx = context.WithValue(ctx, workKey{}, work)
	o.step(ctx, "begin")
	return ctx, func() { o.step(ctx, "end") }
}

func (o *Options) step(ctx context.Context, step string) {
	if work, ok := ctx.Value(workKey{}).(string); ok && o.Step != nil {
		o.Step(work, step)
	}
}
