package resourceapi

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/topicname"
)

// PreferEffects is the value of the header Prefer that turns the response 204 into 200 with the effects.
const PreferEffects = "return=representation"

// Effects is the member that the response to each change has.
type Effects struct {
	Effects []*resource.Effect `json:"effects"`
}

// Edit wraps the handler of a route that has [rest.Route.Edits].
func (h *Catalog) Edit(handle func(context.Context, *rest.Call) error) func(context.Context, *rest.Call) error {
	return func(ctx context.Context, c *rest.Call) error {
		request, err := requestOf(c.R)
		if err != nil {
			return err
		}
		c.Amend = func(status int, body []byte) (int, []byte) {
			h.explain(ctx, c, request)
			return respond(c, request, status, body)
		}
		return handle(resource.WithRequest(ctx, request), c)
	}
}

func requestOf(r *http.Request) (*resource.Request, error) {
	q := r.URL.Query()
	request := &resource.Request{
		Absent: strings.TrimSpace(r.Header.Get("If-None-Match")) == "*", DryRun: q.Get("dryRun") == "true",
		InFolder: q.Has("folder"), Folder: q.Get("folder"),
	}
	bare := slices.Contains(strings.Split(r.URL.RawQuery, "&"), "dryRun") // its sender wants no change
	if value := q.Get("dryRun"); bare || !slices.Contains([]string{"", "true", "false"}, value) {
		return nil, fmt.Errorf("%w: the parameter 'dryRun' must be true or false, not %.20q", device.ErrArgument, value)
	}
	if request.Folder != "" && topicname.Check(request.Folder) != nil {
		return nil, fmt.Errorf("%w: %.70q is not a valid name for a folder; use %s", device.ErrArgument, request.Folder, topicname.Allowed)
	}
	for text := range strings.SplitSeq(strings.Join(r.Header.Values("If-Match"), ","), ",") {
		if etag := rest.BareETag(text); etag != "" {
			request.IfMatch = append(request.IfMatch, etag)
		}
	}
	return request, nil
}

// explain completes the effects of a request.
func (h *Catalog) explain(ctx context.Context, c *rest.Call, request *resource.Request) {
	origins := h.origins()
	var edits []*resource.Effect
	for _, e := range request.Effects {
		if e.Next != nil && !request.DryRun {
			e.ETag = e.Next.ETag
		}
		if e.Result == resource.Updated {
			e.Changes = resource.Compare(e.Old, e.Next)
		}
		if e.Result == resource.Updated || e.Result == resource.Deleted {
			edits = append(edits, e)
		}
		e.Origin.Configured = origins[e.Ref].Configured
		e.Warnings = append(e.Warnings, h.originWarnings(request, e)...)
	}
	if len(edits) == 0 || request.InFolder { // a folder's next step may mend what this step breaks
		return
	}
	before, err := h.Graph(ctx, c.User)
	if err != nil {
		edits[0].Warnings = append(edits[0].Warnings, "cannot tell what the change breaks: "+err.Error())
		return
	}
	after := maps.Clone(before)
	for _, e := range request.Effects {
		before.Put(e.Ref, e.Old)
		after.Put(e.Ref, e.Next)
	}
	for _, e := range edits {
		e.Breaks = before.Breaks(e.Ref, after)
	}
}

// originWarnings says who else defines a resource, and would undo the change.
func (h *Catalog) originWarnings(request *resource.Request, e *resource.Effect) (warnings []string) {
	warnf := func(format string, args ...any) {
		warnings = append(warnings, "the "+e.Title()+" "+fmt.Sprintf(format, args...))
	}
	switch {
	case !e.Origin.Configured || e.Result == resource.Unchanged || e.SurvivesRestart:
	case h.Clustered && e.Result != resource.Deleted:
		warnf("is in a node's configuration file, so a restart after an edit of that file, or a new node, will undo this change; make the change in the file too")
	default:
		warnf("is in a node's configuration file, so a restart will undo this change; make the change in the file too")
	}
	switch owner := e.Origin.Folder; {
	case owner == "":
	case request.Folder != "" && request.Folder != owner:
		warnf("passes from the folder %s to this folder; remove it from the folder %s", owner, owner)
	case e.Result == resource.Unchanged:
	case request.Folder == "":
		warnf("belongs to the folder %s, so the next gemello apply will undo this change; make the change in the folder too", owner)
	case e.Origin.Edited:
		warnf("was edited in the hub since this folder was applied; the folder replaces that edit")
	}
	return warnings
}

// respond adds the effects to a handler's response, which is a JSON object or empty.
func respond(c *rest.Call, request *resource.Request, status int, body []byte) (int, []byte) {
	if len(request.Effects) == 1 && request.Effects[0].ETag != "" {
		rest.SetETag(c.W.Header(), request.Effects[0].ETag)
	}
	effects := rest.Marshal(Effects{append([]*resource.Effect{}, request.Effects...)})
	switch {
	case len(body) > len("{}"):
		return status, slices.Concat(body[:len(body)-1], []byte(","), effects[1:])
	case len(body) > 0 || request.DryRun || c.R.Header.Get("Prefer") == PreferEffects:
		return http.StatusOK, effects
	}
	var warnings []string
	for _, e := range request.Effects {
		warnings = slices.Concat(warnings, e.Warnings, e.Breaks)
	}
	export.SetWarnings(c.W.Header(), export.LostInput, warnings)
	return status, nil
}
