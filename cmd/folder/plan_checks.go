package folder

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sql/pipelinefile"
)

// follow finds what a step breaks once all steps are made. It also makes the checks that the hub leaves out of a
// dry run; see [resource.Request.Planning].
func (p *Plan) follow(s *Step, before, after resource.Graph) {
	if s.Result == resource.Updated || s.Result == resource.Deleted {
		s.Breaks = before.Breaks(s.Ref, after)
	}
	if slices.Contains(s.Costs, pipelinefile.Recomputes) {
		s.noteNewFields(before, after)
	} else if slices.Contains(s.Costs, pipelinefile.Finishes) {
		for _, field := range newFields(s.Ref, after, before) {
			s.Losses = append(s.Losses, "the previous query still reads "+field+", which new records may lack, so its rows can be incomplete; "+
				"to avoid that, keep the field until the new query has taken over")
		}
	}
	if s.Result == resource.Deleted {
		kept := maps.Clone(after)
		kept[s.Ref] = resource.Uses{}
		for _, use := range kept.UsedBy(s.Ref) {
			p.folder.fail(fmt.Errorf("cannot prune the %s, because %s; restore its file, or change the %s", s.Title(), use, use.By.Kind.Noun()))
		}
	} else if s.item != nil && s.Result != resource.Unchanged {
		for _, read := range p.after.Missing(s.Ref) {
			needed := read.Kind == resource.Sink || read.Kind == resource.Webhook || s.Kind == resource.Sink // other readers can wait
			if needed && read.Field == "" && externalID(read) != "" {
				p.folder.fail(s.item.File.Errorf(read.Key, 0, "%s, which neither the folder nor the hub has; create it first", resource.Use{By: s.Ref, Link: read}))
			}
		}
	}
}

// noteNewFields adds a loss if a pipeline would recompute its windows with a field that is new in this run, as
// after a rename. The stored records lack that field.
func (s *Step) noteNewFields(before, after resource.Graph) {
	for _, field := range newFields(s.Ref, before, after) {
		s.Costs = slices.DeleteFunc(s.Costs, func(cost string) bool { return cost == pipelinefile.Recomputes })
		s.Losses = append(s.Losses, "the open windows are recomputed from stored records that may lack "+field+
			", so their rows can be incomplete; to avoid that, add the new field in an earlier apply, and wait until those windows have closed")
	}
}

// newFields names the fields that a reader begins to read, and that a resource begins to provide.
func newFields(reader resource.Ref, before, after resource.Graph) (names []string) {
	index := after.Index()
	for _, read := range after[reader].Reads {
		wasRead := slices.ContainsFunc(before[reader].Reads, func(l resource.Link) bool { return strings.EqualFold(l.Target(), read.Target()) })
		source := index.Source(read)
		earlier := before.Providers(source)
		isNew := slices.ContainsFunc(after.Providers(source), func(ref resource.Ref) bool { return !slices.Contains(earlier, ref) })
		if read.Field != "" && !wasRead && isNew {
			names = append(names, source.Target())
		}
	}
	return names
}

// checkLimits counts the new resources together, because the hub has tried each alone. Deletions come last, so
// they make no room.
func (p *Plan) checkLimits(hub *resourceapi.List) {
	stored, added := map[resource.Kind]int{}, map[resource.Kind]int{}
	for _, e := range hub.Resources {
		stored[e.Kind]++
	}
	for _, s := range p.Steps {
		if s.Result == resource.Created {
			added[s.Kind]++
		}
	}
	for _, kind := range resource.Kinds() {
		if n, limit := stored[kind]+added[kind], hub.Limits[kind]; limit > 0 && added[kind] > 0 && n > limit {
			p.folder.fail(fmt.Errorf("the hub would have %d %ss, but its limit is %d; delete some first", n, kind.Noun(), limit))
		}
	}
}

// Refusals returns why the plan must not be applied. allowLoss has the IDs of the resources that may lose data.
func (p *Plan) Refusals(allowLoss []string) (refusals []error) {
	for _, s := range p.Steps {
		if s.denied != nil && s.Result != resource.Unchanged {
			refusals = append(refusals, fmt.Errorf("you cannot change the %s: %w", s.Title(), s.denied))
		}
		if len(s.Losses) > 0 && !slices.Contains(allowLoss, s.ID()) {
			refusals = append(refusals, fmt.Errorf("%s: %s; to accept this, add --allow-loss %s", s.Title(), strings.Join(s.Losses, "; "), shellword.Quote(s.ID())))
		}
		if name := p.folder.misplaced(s.Name); s.item == nil && name != "" {
			refusals = append(refusals, fmt.Errorf("the %s is not pruned, because the ignored file %s seems to define it; move, rename or delete the file", s.Title(), name))
		}
	}
	return refusals
}

// misplaced returns an ignored file that has the name of a resource in its own name or in its text, or "".
func (f *Folder) misplaced(resourceName string) string {
	for _, name := range f.skipped {
		var content struct{ Name string }
		if file, err := f.parse(name); err == nil {
			_ = file.Root.Decode(&content) // a file of another form has no name
		}
		if content.Name == resourceName || strings.HasPrefix(path.Base(name)+".", resource.FileName(resourceName)+".") {
			return f.shown(name)
		}
	}
	return ""
}
