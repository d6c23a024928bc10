package api

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
)

// fixedNode has the given metrics and rejected sign-ins.
type fixedNode struct {
	history  FiguresHistory
	refusals []RefusedSignIn
}

func (n fixedNode) History(FiguresRequest) FiguresHistory { return n.history }
func (n fixedNode) Latest() LatestFigures                 { return LatestFigures{} }
func (n fixedNode) Refusals(string, int) []RefusedSignIn  { return n.refusals }

// onePeer is a cluster with one node that reports and the node "c" that does not.
type onePeer struct {
	t     *testing.T
	other *Admin
}

func (p onePeer) CollectReports(_ context.Context, request []byte) ([][]byte, []string) {
	report, err := p.other.Calls().Answer(request)
	if err != nil {
		p.t.Error(err)
	}
	return [][]byte{report}, []string{"c"}
}

func TestClusterScopeMergesAllNodes(t *testing.T) {
	gap, none, ofP := UnknownFigure(), map[string]string{}, map[string]string{"pipeline": "p"}
	here := fixedNode{
		FiguresHistory{From: apitest.Time, Step: "5s", Series: []FiguresSeries{
			{"messages", none, []Figure{10, 20, gap}}, {"connected", none, []Figure{50, 50, 50}}, {"lag", ofP, []Figure{1, 9, 1}},
		}},
		[]RefusedSignIn{{Time: apitest.Time, Device: "older", Listener: "mqtts"}, {Time: apitest.Time.Add(-time.Hour), Device: "oldest", Listener: "mqtts"}},
	}
	there := fixedNode{
		FiguresHistory{From: apitest.Time.Add(5 * time.Second), Step: "5s", Series: []FiguresSeries{
			{"messages", none, []Figure{1, 2, 3}}, {"connected", none, []Figure{50, 50, 50}}, {"lag", ofP, []Figure{4, 4, 4}},
			{"rows", ofP, []Figure{7, 8, 9}},
		}},
		[]RefusedSignIn{{Time: apitest.Time.Add(time.Second), Device: "newer", Listener: "mqtts"}},
	}
	other := &Admin{o: AdminOptions{Figures: there, Refusals: there}}
	b := newAdminBench(t, func(o *AdminOptions) { o.Figures, o.Refusals, o.Peers = here, here, onePeer{t, other} })

	if body := b.Call("GET", "/api/v1/metrics", "").Body.String(); !strings.Contains(body, "[10,20,null]") || strings.Contains(body, "missingNodes") {
		t.Errorf("without a scope: %s", body)
	}
	body := b.Call("GET", "/api/v1/metrics?scope=cluster", "").Body.String()
	for _, want := range []string{"[10,21,2]", "[50,50,50]", "[1,9,4]", "[null,7,8]", `"missingNodes":["c"]`} {
		if !strings.Contains(body, want) {
			t.Errorf("%s lacks %s", body, want)
		}
	}
	body = b.Call("GET", "/api/v1/refusals?scope=cluster&limit=2", "").Body.String()
	if newer := strings.Index(body, `"newer"`); newer < 0 || newer > strings.Index(body, `"older"`) || strings.Contains(body, "oldest") {
		t.Errorf("want the two newest rejections, the newer one first: %s", body)
	}
	for _, path := range []string{"metrics", "refusals"} {
		apitest.WantAdminError(t, b.Call("GET", "/api/v1/"+path+"?scope=all", ""), 400, "ArgumentInvalid")
	}
}
