package settings

import (
	"cmp"
	"context"
	"time"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/users"
)

// WithProblems returns a source that asks for the problem of each resource, such as a deleted device.
func WithProblems(source resource.Source, problemOf func(ctx context.Context, name string) string) resource.Source {
	list := source.List
	source.List = func(ctx context.Context, u users.User) ([]*resource.Resource, error) {
		all, err := list(ctx, u)
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // a device's partition may be down
		defer cancel()
		copies, _ := fanout.Gather(int32(len(all)), func(i int32) (*resource.Resource, error) {
			r := *all[i]
			r.Problem = cmp.Or(r.Problem, problemOf(ctx, r.Name))
			return &r, nil
		})
		return copies, err
	}
	return source
}
