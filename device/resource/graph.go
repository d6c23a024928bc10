package resource

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Graph says what each resource of a hub or a folder reads and provides.
//
// The graph has no stored edges. A reader names a topic or a field, and does not know who provides it, so
// each question matches the reads against what is provided.
type Graph map[Ref]Uses

// Put adds or replaces a resource, or removes the resource if r is nil.
func (g Graph) Put(ref Ref, r *Resource) {
	switch {
	case r == nil:
		delete(g, ref)
	case r.Uses == nil:
		g[ref] = Uses{}
	default:
		g[ref] = r.Uses()
	}
}

// Refs returns the resources by kind and name.
func (g Graph) Refs() []Ref { return slices.SortedFunc(maps.Keys(g), Ref.Compare) }

func (g Graph) provides(provider Ref, read Link) bool {
	uses, exists := g[provider]
	return exists && (Link{Ref: provider}.serves(read) || slices.ContainsFunc(uses.Provides, func(l Link) bool { return l.serves(read) }))
}

// Providers returns the resources that provide something, in no particular order.
func (g Graph) Providers(read Link) (providers []Ref) {
	for ref := range g {
		if g.provides(ref, read) {
			providers = append(providers, ref)
		}
	}
	return providers
}

// Use is a link of one resource to something that another resource provides.
type Use struct {
	By Ref `json:"by"`
	Link
	Writes bool `json:"writes,omitempty"` // the link is to a topic that By writes
}

func (u Use) String() string {
	verb := " reads "
	if u.Writes {
		verb = " writes "
	} else if u.Kind != Topic {
		verb = " uses "
	}
	return u.Subject(u.By) + verb + u.Target()
}

// UsedBy returns the links of other resources to what a resource provides.
func (g Graph) UsedBy(provider Ref) (uses []Use) {
	for ref, own := range g {
		if ref == provider {
			continue
		}
		for _, read := range own.Reads {
			if g.provides(provider, read) {
				uses = append(uses, Use{By: ref, Link: read})
			}
		}
		if whole := (Link{Ref: provider}); g.provides(ref, whole) {
			uses = append(uses, Use{By: ref, Link: whole, Writes: true})
		}
	}
	slices.SortStableFunc(uses, func(a, b Use) int { return a.By.Compare(b.By) })
	return uses
}

// Breaks returns a sentence for each resource that loses something if the provider changes from its form in g
// to its form in after, and for each resource that depends on those.
//
// It does not help that another resource has provided the same field all along, because that resource serves
// other devices or other rows. Only a resource that newly provides the field takes the provider's place.
func (g Graph) Breaks(provider Ref, after Graph) (sentences []string) {
	ending := ", which the " + provider.Title() + " no longer provides"
	broken := []Ref{provider}
	add := func(u Use, ending string) {
		if sentence := u.String() + ending; !slices.Contains(sentences, sentence) {
			sentences = append(sentences, sentence)
		}
		if !slices.Contains(broken, u.By) {
			broken = append(broken, u.By)
		}
	}
	unchanged := maps.Clone(after)
	unchanged[provider] = g[provider]
	for _, u := range unchanged.UsedBy(provider) {
		whole := Link{Ref: u.Ref}
		switch _, stays := after[provider]; {
		case u.Ref == provider && !stays:
			add(u, ", which no longer exists")
		case g.loses(provider, whole, after):
			u.Field = ""
			add(u, ending)
		case u.Field == AnyField:
			for _, provided := range g[provider].Provides {
				if provided.Field != "" && g.loses(provider, Link{Ref: u.Ref, Field: provided.Field, Devices: u.Devices}, after) {
					add(u, ", and may need "+strings.ReplaceAll(provided.Field, AnyField, "some")+ending)
				}
			}
		case g.loses(provider, u.Link, after):
			add(u, ending)
		}
	}
	for i := 1; i < len(broken); i++ {
		for _, u := range after.UsedBy(broken[i]) {
			if u.Field == "" && u.By != provider {
				add(u, fmt.Sprintf(", and so depends on the %s", broken[i].Title()))
			}
		}
	}
	return sentences
}

func (g Graph) loses(provider Ref, read Link, after Graph) bool {
	if !g.provides(provider, read) || after.provides(provider, read) {
		return false
	}
	return !slices.ContainsFunc(after.Providers(read), func(other Ref) bool { return other != read.Ref && !g.provides(other, read) })
}

// Missing returns the [Graph.Source] of each read of a resource that nothing provides.
func (g Graph) Missing(reader Ref) (missing []Link) {
	for _, read := range g[reader].Reads {
		read = g.Source(read)
		if offered, known := g.offers(read); known && len(offered) == 0 {
			missing = append(missing, read)
		}
	}
	return missing
}

// Renamed looks for a type that seems to have renamed a field which a reader still gets from another type. Such a
// type has a field of the same data type and unit instead, which the reader does not read. Renamed returns that field.
func (g Graph) Renamed(reader Ref, read Link) (_ Use, found bool) {
	offered, _ := g.offers(read)
	for _, ref := range g.Refs() {
		for _, l := range g[ref].Provides {
			resembles := func(old Link) bool {
				return old.DataType == l.DataType && old.Unit == l.Unit && old.Devices != read.Devices
			}
			if ref.Kind != Type || !slices.ContainsFunc(offered, resembles) || g.provides(ref, read) || !MayOverlap(l.Devices, read.Devices) {
				continue
			}
			besideOld := slices.ContainsFunc(g.Providers(read), func(other Ref) bool { return g.provides(other, Link{Ref: l.Ref, Field: l.Field}) })
			// Without a unit the resemblance is weak, so any reader of the field dispels the doubt.
			isRead := slices.ContainsFunc(g.UsedBy(ref), func(u Use) bool { return strings.EqualFold(u.Field, l.Field) && (u.By == reader || l.Unit == "") })
			if !besideOld && !isRead {
				return Use{By: ref, Link: l}, true
			}
		}
	}
	return Use{}, false
}

// Source follows a read through the topics that only copy its field.
func (g Graph) Source(read Link) Link {
	for range g { // pipelines may form a circle
		offered, _ := g.offers(read)
		if len(offered) != 1 || offered[0].Copies == "" {
			break
		}
		read.Name = offered[0].Copies
	}
	return read
}

// offers returns the provided links that serve a read. known is false for a field if the graph has no fields of
// the same devices or topic. A reader that has the very condition of a type gets nothing from other types.
func (g Graph) offers(read Link) (offered []Link, known bool) {
	if _, exists := g[read.Ref]; exists && read.Field == "" {
		return []Link{{Ref: read.Ref}}, true
	}
	anyField, exact := Link{Ref: read.Ref, Field: AnyField, Devices: read.Devices}, false
	for _, uses := range g {
		for _, l := range uses.Provides {
			known = known || l.serves(anyField)
			exact = exact || (l.Ref == read.Ref && l.Devices != "" && l.Devices == read.Devices)
			if l.serves(read) {
				offered = append(offered, l)
			}
		}
	}
	return slices.DeleteFunc(offered, func(l Link) bool { return exact && l.Devices != read.Devices }), known || read.Field == ""
}

// Order returns all resources, each after those that it reads. A cycle is cut where it is first met.
func (g Graph) Order() (order []Ref) {
	seen := map[Ref]bool{}
	var visit func(Ref)
	visit = func(ref Ref) {
		if seen[ref] {
			return
		}
		seen[ref] = true
		for _, read := range g[ref].Reads {
			for _, provider := range slices.SortedFunc(slices.Values(g.Providers(read)), Ref.Compare) {
				visit(provider)
			}
		}
		order = append(order, ref)
	}
	for _, ref := range g.Refs() {
		visit(ref)
	}
	return order
}
