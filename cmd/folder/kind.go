package folder

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/device/resource"
)

// Kind says how a folder holds one kind of resource.
type Kind struct {
	Kind resource.Kind
	// Dir is the directory of the kind's files, such as "routes/webhooks".
	Dir string
	// Code has the keys at any depth that hold SQL, JavaScript or templates. Nothing below them is substituted.
	Code []string
	// StandIns has valid values for unset variables, by the last part of their keys. Other keys get their
	// defaults. A stand-in for the name of a resource must be [StandIn].
	StandIns map[string]string

	// Load parses and compiles a file. Its errors begin with the file and the line. Together with an error, Load may
	// return an item that has only a resource, whose links are then checked too.
	Load func(*File) (*Item, error)
	// Delete deletes a resource of the hub.
	Delete func(ctx context.Context, call *Call, name string) error
	// Caution, if set, returns a warning about an exported resource, or "".
	Caution func(*resource.Resource) string
	// Download returns the content of a file that has a [resource.File.Sum].
	Download func(ctx context.Context, c *client.Client, r *resource.Resource, file resource.File) ([]byte, error)
}

// StandIn is the name of a resource that an unset variable would name.
const StandIn = "unset-variable"

// Item is a resource of a folder.
type Item struct {
	// Resource must be described as the hub would describe it.
	*resource.Resource
	// Definition is the kind's own form, for test cases and the demo.
	Definition any
	// Put creates or replaces the resource in a hub.
	Put func(context.Context, *Call) error
	// Check, if set, compares the item with the folder's other items, where the graph cannot.
	Check func(*Folder) error

	File  *File              // set by [Load]
	blank *resource.Resource // the resource without the values of its variables, or nil
}

// Call is one step of applying a folder, or the step's dry run.
type Call struct {
	Client *client.Client
	Folder string // the folder's name
	DryRun bool
	// Current is the hub's version when the plan was made, or nil.
	Current *resource.Resource
	// Planned is the effect of the dry run, whose losses the user has allowed. It is nil in the dry run itself.
	Planned *resource.Effect
	// Effect is set by [Call.Send]. A kind may add to it afterwards.
	Effect resource.Effect
}

// Send makes the call that changes the resource, on the condition that the resource is still [Call.Current].
// It decodes the response into out, which may be nil.
func (c *Call) Send(ctx context.Context, method, path string, query url.Values, body, out any) error {
	q := url.Values{"folder": {c.Folder}}
	maps.Copy(q, query)
	if c.DryRun {
		q.Set("dryRun", "true")
	}
	header := http.Header{"Prefer": {resourceapi.PreferEffects}}
	if c.Current == nil {
		header.Set("If-None-Match", "*")
	} else {
		header.Set("If-Match", `"`+c.Current.ETag+`"`)
	}
	var raw json.RawMessage
	if err := c.Client.Call(ctx, method, path, q, header, body, &raw); err != nil {
		return err
	}
	var response resourceapi.Effects
	if json.Unmarshal(raw, &response) != nil || len(response.Effects) == 0 {
		return fmt.Errorf("the response to %s %s names no effect; check that the address is that of a hub", method, path)
	}
	c.Effect = *response.Effects[0]
	if out == nil {
		return nil
	}
	return json.Unmarshal(raw, out)
}

// DeleteBelow returns a [Kind.Delete] for a path that the name follows, such as "/types/".
func DeleteBelow(path string) func(context.Context, *Call, string) error {
	return func(ctx context.Context, call *Call, name string) error {
		return call.Send(ctx, http.MethodDelete, path+url.PathEscape(name), nil, nil, nil)
	}
}
