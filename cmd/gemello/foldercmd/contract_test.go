package foldercmd_test

import (
	"context"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/cmd/folder/kinds"
	"github.com/gemello/gemello/device/resource"
)

// contract makes the calls of single resources.
type contract struct {
	*hub
	client *client.Client
}

func (c contract) load(files map[string]string) *folder.Folder {
	f := folder.Load(folder.Options{FS: os.DirFS(write(c.t, files)), Kinds: kinds.All(), LookupEnv: func(name string) (string, bool) { return c.env[name], true }})
	if len(f.Errors) > 0 {
		c.t.Fatal(f.Errors)
	}
	return f
}

// stored returns the hub's version of a resource, or nil.
func (c contract) stored(ref resource.Ref) *resource.Resource {
	var d resourceapi.Detail
	err := c.client.Call(c.t.Context(), "GET", "/resources/"+ref.ID(), nil, nil, nil, &d)
	if client.StatusOf(err) == http.StatusNotFound {
		return nil
	}
	if err != nil || d.ETag == "" || d.Origin.Folder != "plant" {
		c.t.Fatalf("%s has the ETag %q and the origin %+v: %v", ref.ID(), d.ETag, d.Origin, err)
	}
	return &d.Resource
}

func (c contract) call(current *resource.Resource) *folder.Call {
	return &folder.Call{Client: c.client, Folder: "plant", Current: current, Planned: &resource.Effect{}}
}

// step checks that a change is refused under a wrong condition, does nothing as a dry run, and then has a result.
func (c contract) step(ref resource.Ref, result string, change func(context.Context, *folder.Call) error) {
	t := c.t
	before, trail := c.stored(ref), c.want(0, "audit")
	wrong := []*resource.Resource{{Ref: ref, ETag: "stale"}}
	if before != nil {
		wrong = append(wrong, nil) // If-None-Match: *
	} else if ref.Kind == resource.Topic {
		wrong = nil // a topic is edited with PATCH, which returns 404 for a missing topic
	}
	for _, current := range wrong {
		if err := change(t.Context(), c.call(current)); client.StatusOf(err) != http.StatusPreconditionFailed {
			t.Fatalf("%s, to be %s under the wrong condition %v: %v, want 412", ref.ID(), result, current, err)
		}
	}
	for _, dryRun := range []bool{true, false} {
		call := c.call(before)
		call.DryRun = dryRun
		if err := change(t.Context(), call); err != nil || call.Effect.Result != result || (result == resource.Updated && len(call.Effect.Changes) == 0) {
			t.Fatalf("%s, dry run %t: %+v, %v; want %s", ref.ID(), dryRun, call.Effect, err, result)
		}
		changes := !dryRun && result != resource.Unchanged
		if changed := etagOf(c.stored(ref)) != etagOf(before); changed != changes {
			t.Fatalf("%s %s, dry run %t: a new ETag is %t", ref.ID(), result, dryRun, changed)
		}
		if audited := strings.Count(c.want(0, "audit"), "\n") > strings.Count(trail, "\n"); audited != changes {
			t.Fatalf("%s %s, dry run %t: an audit entry is %t", ref.ID(), result, dryRun, audited)
		}
	}
}

func etagOf(r *resource.Resource) string {
	if r == nil {
		return ""
	}
	return r.ETag
}

// race sends the edits of two people at once, with the same ETag.
func (c contract) race(item, colleagues *folder.Item) {
	current, results := c.stored(item.Ref), make(chan error, 2)
	for _, edit := range []*folder.Item{item, colleagues} {
		go func() { results <- edit.Put(c.t.Context(), c.call(current)) }()
	}
	first, second := <-results, <-results
	if first != nil {
		first, second = second, first
	}
	if first != nil || client.StatusOf(second) != http.StatusPreconditionFailed {
		c.t.Errorf("two edits of %s ended with %v and %v, want one 412", item.ID(), first, second)
	}
}

func TestEveryKindKeepsTheContract(t *testing.T) {
	slow(t)
	h := startHub(t)
	secret, _ := h.CreateUser(t, "ci", "--role", "admin")
	api, err := client.New(client.Options{URL: h.Info.Admin, Token: secret})
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	c := contract{h, api}
	first, second := c.load(everyKind()), c.load(edited(everyKind()))
	clone := c.load(everyKind())
	order := first.Graph().Order()
	for _, kind := range resource.Kinds() {
		if !slices.ContainsFunc(order, func(ref resource.Ref) bool { return ref.Kind == kind }) {
			t.Errorf("the test's folder has no %s", kind)
		}
	}
	for _, ref := range order {
		c.step(ref, resource.Created, first.Find(ref).Put)
		c.step(ref, resource.Unchanged, first.Find(ref).Put)
		if ref.Kind != resource.MQTTRule { // its content is its name
			c.step(ref, resource.Updated, second.Find(ref).Put)
			c.race(first.Find(ref), clone.Find(ref))
		}
	}
	for _, ref := range slices.Backward(order) {
		kind := first.Kinds[slices.IndexFunc(first.Kinds, func(k folder.Kind) bool { return k.Kind == ref.Kind })]
		c.step(ref, resource.Deleted, func(ctx context.Context, call *folder.Call) error { return kind.Delete(ctx, call, ref.Name) })
	}
}
