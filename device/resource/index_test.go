package resource

import (
	"fmt"
	"slices"
	"testing"
)

// plant returns a graph with some types, which all have the field heat, and with readers for each type.
func plant(types int) Graph {
	g := Graph{}
	for i := range types {
		name, model := fmt.Sprint("n", i), fmt.Sprintf("tags.model = 'm%d'", i)
		of := func(field, devices string) Link {
			return Link{Ref: Topic.Named(Devices), Field: field, Devices: devices}
		}
		g[Type.Named(name)] = Uses{Provides: []Link{of("heat", model), of(name, model)}}
		g[Pipeline.Named(name)] = Uses{Reads: []Link{of("HEAT", ""), of(name, "")}, Provides: []Link{link(name, ""), link(name, "mean")}}
		g[Alarm.Named(name)] = Uses{Reads: []Link{of("heat", model), of(name, model+" AND tags.site = 'a'"), of("typo", model)}}
		g[Sink.Named(name)] = Uses{Reads: []Link{link(name, ""), link(name, AnyField), link(name, "mean")}}
	}
	return g
}

func TestFindingMissingReadsGrowsInProportionToTheGraph(t *testing.T) {
	comparisons := func(types int) int {
		g := plant(types)
		x, missing := g.Index(), 0
		for ref := range g {
			missing += len(x.Missing(ref))
		}
		if missing != types {
			t.Errorf("%d reads are missing, want %d", missing, types)
		}
		return x.compared
	}

	if small, large := comparisons(30), comparisons(300); large > 10*small {
		t.Errorf("ten times the resources need %d comparisons instead of %d", large, small)
	}
}

func TestTheIndexFindsTheProvidersOfTheGraph(t *testing.T) {
	g := plant(5)
	g[Topic.Named("n1")] = Uses{}
	g[Route.Named("all")] = Uses{Provides: []Link{link("n2", ""), link("n2", AnyField)}}

	x := g.Index()
	for _, uses := range g {
		for _, read := range uses.Reads {
			if got, want := x.Providers(read), slices.SortedFunc(slices.Values(g.Providers(read)), Ref.Compare); !slices.Equal(got, want) {
				t.Errorf("%s has the providers %v, want %v", read.Target(), got, want)
			}
		}
	}
}
