package resource

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// What a change does to a resource.
const (
	Created   = "created"
	Updated   = "updated"
	Unchanged = "unchanged"
	Deleted   = "deleted"
)

// Effect is what a request has done to one resource, or would do without a dry run.
type Effect struct {
	Ref
	Result  string   `json:"result"`
	ETag    string   `json:"etag,omitempty"`
	Changes []Change `json:"changes,omitempty"`
	// Costs are the consequences that need no consent, such as windows that are computed again.
	Costs []string `json:"costs,omitempty"`
	// Losses name the data that the change deletes or restarts. A folder needs a flag for such a change.
	Losses []string `json:"losses,omitempty"`
	// Breaks is the result of [Graph.Breaks], and Warnings concern the resource's [Origin].
	Breaks   []string `json:"breaks,omitempty"`
	Warnings []string `json:"warnings,omitempty"`

	// Old is nil for a new resource, and Next for a deleted resource.
	Old  *Resource `json:"-"`
	Next *Resource `json:"-"`
	// Origin is that of Old.
	Origin Origin `json:"-"`
	// SurvivesRestart says that applying an unchanged configuration file does not undo the change.
	SurvivesRestart bool `json:"-"`
}

// Request holds the terms of one API call that changes resources, and collects the call's effects.
//
// The request travels in the context, because its condition can only be checked in the transaction that
// stores the change, and the layers in between have no use for it. It is not safe for concurrent use.
type Request struct {
	// IfMatch lists the ETags of which the resource must have one. "*" matches each resource that exists.
	IfMatch []string
	// Absent says that the resource must not exist.
	Absent bool
	// DryRun forbids all side effects.
	DryRun bool
	// InFolder says that the call is a step of applying a folder. Folder is the folder's name, if it has one.
	InFolder bool
	Folder   string

	Effects []*Effect
}

type requestKey struct{}

// WithRequest returns a context that carries a request.
func WithRequest(ctx context.Context, r *Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// RequestOf returns the request of a context, or a new request without terms.
func RequestOf(ctx context.Context) *Request {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		return r
	}
	return &Request{}
}

// Planning reports whether the request is the dry run of a folder's step. The earlier steps have not been made
// then, so the hub must not refuse the step because another resource is missing or still in use.
func (r *Request) Planning() bool { return r.DryRun && r.InFolder }

// Effect returns the effect on a resource, and adds the effect if it is new.
func (r *Request) Effect(ref Ref) *Effect {
	if i := slices.IndexFunc(r.Effects, func(e *Effect) bool { return e.Ref == ref }); i >= 0 {
		return r.Effects[i]
	}
	e := &Effect{Ref: ref}
	r.Effects = append(r.Effects, e)
	return e
}

// Check returns an error that wraps [device.ErrPrecondition] unless the stored version, which may be nil,
// meets the request's condition.
func (r *Request) Check(ref Ref, old *Resource) error {
	switch {
	case r.Absent && old != nil:
		return fmt.Errorf("the %s already exists; choose another name%.0w", ref.Title(), device.ErrPrecondition)
	case len(r.IfMatch) == 0:
	case old == nil:
		return fmt.Errorf("the %s was deleted after you loaded it%.0w", ref.Title(), device.ErrPrecondition)
	case !slices.Contains(r.IfMatch, "*") && !slices.Contains(r.IfMatch, old.ETag):
		return fmt.Errorf("the %s was changed after you loaded it; load it again and repeat your change%.0w", ref.Title(), device.ErrPrecondition)
	}
	return nil
}

// Source lists a hub's resources of one kind.
type Source struct {
	Kind Kind
	// Right is what a user needs to see the kind.
	Right users.Right
	// List returns what a user with that right may see. The node's settings are up to date.
	List func(context.Context, users.User) ([]*Resource, error)
	// Limit is how many resources of the kind a hub can have, or 0.
	Limit int
	// Configured has the names of the resources in this node's configuration.
	Configured []string
}
