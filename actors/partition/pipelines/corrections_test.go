package pipelines

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// The plans of true and [true] are equal, so their pipelines have one id.
func TestAnEditThatKeepsTheIDStillTakesEffect(t *testing.T) {
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	for i, value := range []string{"true", "[true]"} {
		g.plans([]Definition{{Name: "p", Early: windows.Minute, Query: "SELECT " + value + " AS v INTO o FROM s"}}, nil)
		g.apply(partition.Record{Offset: int64(i), Arrival: windows.Second, Value: []byte(`{"true":5}`)})
	}
	g.commit()
	if len(g.rows) != 2 || !strings.Contains(g.rows[0], `{"v":true}`) || !strings.Contains(g.rows[1], `{"v":5}`) {
		t.Errorf("rows %q", g.rows)
	}
}
