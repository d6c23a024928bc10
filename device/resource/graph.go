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

// Order returns all resources, each after those that it reads. A cycle is cut where it is first met.
func (g Graph) Order() (order []Ref) {
	seen, index := map[Ref]bool{}, g.Index()
	var visit func(Ref)
	visit = func(ref Ref) {
		if seen[ref] {
			return
		}
		seen[ref] = true
		for _, read := range g[ref].Reads {
			for _, provider := range index.Providers(read) {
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
