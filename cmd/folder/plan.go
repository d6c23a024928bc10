package folder

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/cmd/hubtext"
	"github.com/gemello/gemello/device/resource"
)

// Plan is the steps that make a hub match a folder.
//
//  1. The plan lists the hub's resources with their ETags, and checks the folder's links.
//  2. It has the hub try each step as a dry run. Only the hub can compare secrets and knows what a change costs.
//  3. [Plan.Apply] makes the steps, providers first, and then the deletions, readers first. Each step is
//     conditional on the ETag of step 1, so it never overwrites a change that the plan has not seen.
//
// The steps are not one transaction, because topics and reference data lie outside the hub's settings. Instead,
// the hub stores each resource together with its origin, and the plan keeps no state of its own. So the plan
// after an interrupted run consists of the remaining steps.
type Plan struct {
	Steps []*Step

	folder *Folder
	client *client.Client
	after  *resource.Index // of the hub once all steps are made
}

// Step is the change of one resource.
type Step struct {
	// Effect is that of the dry run. It has no values of variables.
	resource.Effect

	item    *Item              // nil for a deletion
	current *resourceapi.Entry // nil for a new resource
	denied  error              // why the user may not make the step
	earlier *resourceapi.Entry // the MQTT rule from which a new rule was made by an edit, or nil
}

func listResources(ctx context.Context, c *client.Client) (*resourceapi.List, error) {
	var list resourceapi.List
	err := c.Call(ctx, http.MethodGet, "/resources", nil, nil, nil, &list)
	return &list, err
}

func kindOf(kinds []Kind, ref resource.Ref) (*Kind, error) {
	if i := slices.IndexFunc(kinds, func(k Kind) bool { return k.Kind == ref.Kind }); i >= 0 {
		return &kinds[i], nil
	}
	return nil, fmt.Errorf("this version of gemello does not know the %s; use the hub's version", ref.Title())
}

// NewPlan compares a folder with a hub, and changes nothing. It adds the mistakes that it finds to the folder's
// errors. With prune, the plan deletes the resources that the folder has applied and no longer has.
func NewPlan(ctx context.Context, c *client.Client, f *Folder, prune bool) (*Plan, error) {
	hub, err := listResources(ctx, c)
	if err != nil {
		return nil, err
	}
	p := &Plan{folder: f, client: c}
	before, own := hub.Graph(), f.Graph()
	after := maps.Clone(before)
	for _, ref := range own.Order() {
		if slices.Contains(hub.Hidden, ref.Kind) {
			f.Warnings = append(f.Warnings, fmt.Sprintf("the %s is skipped, because only an admin can see or change it", ref.Title()))
			continue
		}
		p.Steps = append(p.Steps, &Step{Effect: resource.Effect{Ref: ref}, item: f.Find(ref), current: hub.Find(ref)})
		delete(after, ref)
	}
	for _, ref := range slices.Backward(before.Order()) {
		switch current := hub.Find(ref); {
		case !p.hasApplied(current) || f.Find(ref) != nil:
		case prune:
			p.Steps = append(p.Steps, &Step{Effect: resource.Effect{Ref: ref}, current: current})
			delete(after, ref)
		default:
			f.Warnings = append(f.Warnings, fmt.Sprintf("the %s is no longer in the folder, but stays in the hub; to delete it, add --prune", ref.Title()))
		}
	}
	f.CheckLinks(after)
	if len(f.Errors) > 0 {
		return p, nil
	}
	maps.Copy(after, own)
	p.after = after.Index()
	for _, s := range p.Steps {
		if s.Kind == resource.MQTTRule && s.current == nil {
			s.earlier = p.earlierRule(s.item, hub)
		}
		if err := p.try(ctx, s); err != nil {
			return nil, err
		}
		p.follow(s, before, after)
		p.hideValues(s)
	}
	p.checkLimits(hub)
	return p, nil
}

func (p *Plan) call(ctx context.Context, s *Step, dryRun bool) (resource.Effect, error) {
	call := &Call{Client: p.client, Folder: p.folder.Name, DryRun: dryRun}
	if s.current != nil {
		call.Current = &s.current.Resource
	}
	if !dryRun {
		call.Planned = &s.Effect
	}
	kind, err := kindOf(p.folder.Kinds, s.Ref)
	if s.item != nil {
		err = s.item.Put(ctx, call)
	} else if err == nil {
		err = kind.Delete(ctx, call, s.Name)
	}
	if client.StatusOf(err) == http.StatusPreconditionFailed {
		err = fmt.Errorf("somebody else has changed the %s while this command ran; see the change with gemello diff", s.Title())
	}
	if s.Kind == resource.MQTTRule && call.Effect.Result == resource.Created {
		p.describeNewRule(s, &call.Effect)
	}
	return call.Effect, err
}

// try makes the dry run of a step. It returns an error only if further steps are not worth trying.
func (p *Plan) try(ctx context.Context, s *Step) error {
	effect, err := p.call(ctx, s, true)
	switch status := client.StatusOf(err); {
	case err == nil:
		s.Effect = effect
	case status == http.StatusForbidden && !strings.Contains(err.Error(), "TOPIC_AUTHORIZATION_FAILED"): // no role helps against Kafka's ACLs
		s.denied = err
		s.compareLocally()
	case status == 0:
		return err
	case s.item != nil:
		p.folder.fail(s.item.File.Errorf("", 0, "the hub refuses the %s: %w", s.Title(), err))
	default:
		p.folder.fail(fmt.Errorf("the hub refuses to delete the %s: %w", s.Title(), err))
	}
	return nil
}

// compareLocally finds the effect of a step for a user who may read the resource, but not change it.
func (s *Step) compareLocally() {
	switch {
	case s.item == nil:
		s.Result = resource.Deleted
	case s.current == nil:
		s.Result = resource.Created
	case s.current.YAML == "":
		s.Result = resource.Unchanged
		s.Warnings = []string{fmt.Sprintf("the %s was not compared: %s", s.Title(), s.current.Problem)}
	default:
		s.Result = resource.Unchanged
		s.Changes = slices.DeleteFunc(resource.Compare(&s.current.Resource, s.item.Resource), func(c resource.Change) bool {
			return s.current.Problem != "" && strings.Contains(s.current.YAML, resource.Variable(s.Ref, strings.TrimSuffix(c.Key, "_file")))
		})
		if len(s.Changes) > 0 {
			s.Result = resource.Updated
		}
		if len(s.item.Secrets) > 0 || s.current.Problem != "" {
			s.Warnings = []string{fmt.Sprintf("the %s was only partly compared: %s", s.Title(), cmp.Or(s.current.Problem, "only an admin can compare its secrets"))}
		}
	}
	if s.Result != resource.Unchanged {
		s.Costs = []string{"the hub would refuse this change from you, so its cost is unknown: " + s.denied.Error()}
	}
}

// hideValues removes the values of variables from an effect. The hub normalizes values and may rename keys, so a
// setting is hidden if it differs from that of the file without its variables.
func (p *Plan) hideValues(s *Step) {
	for _, messages := range [][]string{s.Costs, s.Losses, s.Breaks, s.Warnings} {
		for i := range messages {
			messages[i] = p.folder.Hide(messages[i])
		}
	}
	if s.item == nil || len(s.item.File.variables) == 0 {
		return
	}
	substituted := s.Changes
	if s.item.blank != nil {
		substituted = resource.Compare(s.item.blank, s.item.Resource)
	}
	for i, c := range s.Changes {
		if s.item.File.IsVariable(c.Key) || slices.ContainsFunc(substituted, func(other resource.Change) bool { return other.Key == c.Key }) {
			c.From, c.To = resource.Hidden, resource.Hidden
		}
		s.Changes[i] = resource.Change{Key: p.folder.Hide(c.Key), From: p.folder.Hide(c.From), To: c.To}
	}
}

// Apply makes the steps in their order, and calls done after each. It stops at the first failure.
func (p *Plan) Apply(ctx context.Context, done func(*Step)) error {
	for i, s := range p.Steps {
		if s.Result != resource.Unchanged || p.adopts(s) {
			effect, err := p.call(ctx, s, false)
			if err != nil {
				return fmt.Errorf("stopped at the %s: %w; any earlier changes stay, and the next gemello apply continues here", s.Title(), err)
			}
			for _, later := range p.Steps[i+1:] {
				effect.Warnings = slices.DeleteFunc(effect.Warnings, later.outdates)
			}
			effect.Breaks = s.Breaks
			if len(s.Losses) > len(effect.Losses) { // the plan knows what the other steps add
				effect.Costs, effect.Losses = s.Costs, s.Losses
			}
			s.Effect = effect
			p.hideValues(s)
		}
		done(s)
	}
	return nil
}

// outdates reports whether a writer's warning is about a reader that the step changes. The step repeats a warning that still holds.
func (s *Step) outdates(warning string) bool {
	changesPipeline := s.Kind == resource.Pipeline && s.Result != resource.Unchanged
	return changesPipeline && hubtext.IsForReader(warning, s.Name)
}

// adopts reports whether an unchanged resource needs a call, which makes the folder its origin.
func (p *Plan) adopts(s *Step) bool {
	if p.folder.Name == "" || s.denied != nil || s.current == nil {
		return false
	}
	return s.current.Origin.Folder != p.folder.Name || s.current.Origin.Edited
}
