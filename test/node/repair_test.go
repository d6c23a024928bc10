package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/features/repair/leader"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
)

type repairNode struct{ guestNode }

// repairFault runs before each piece, and gets the pipeline's result topic. Its error fails the piece.
type repairFault func(ctx context.Context, topic string, p recompute.Piece) error

func startRepairNode(t *testing.T, name string, c *config.Config, fault repairFault) repairNode {
	t.Helper()
	n := startGuestNode(t, name, c, features.All(features.Options{Repairs: func(o *leader.Options) {
		compute := o.Compute
		o.Compute = func(p *recompute.Pipeline, ctx context.Context, piece recompute.Piece, with recompute.Options, emit func(recompute.Change) error) (recompute.Outcome, error) {
			if fault != nil {
				if err := fault(ctx, p.Plan.Outputs[0].Into, piece); err != nil {
					return recompute.Outcome{}, err
				}
			}
			return compute(p, ctx, piece, with, emit)
		}
	}})...)
	n.Keys, n.Owner = hubtest.Keys(t), n.Policy("iothubowner")
	return repairNode{n}
}

// hangingRepair never ends a piece.
func hangingRepair(ctx context.Context, _ string, _ recompute.Piece) error {
	<-ctx.Done()
	return ctx.Err()
}

// applySum applies a pipeline that adds up an expression, and writes to a topic of its own name.
func (n repairNode) applySum(name, expression, source, unit string) {
	n.T.Helper()
	query := fmt.Sprintf("SELECT deviceId, System.Timestamp() AS t, SUM(%s) AS n INTO %s FROM %s TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(%s, 1)", expression, name, source, unit)
	n.Must("PUT", "/pipelines/"+name, fmt.Sprintf(`{"query":%q,"delay":"1s","repair":"5d"}`, query))
}

// sendLate sends a reading of the device d for an hour of the day before yesterday.
func (n repairNode) sendLate(hour, value int) {
	n.T.Helper()
	at := time.Now().UTC().Truncate(24 * time.Hour).Add(time.Duration(hour-48)*time.Hour + time.Minute)
	n.Message("d", fmt.Sprintf(`{"t":%q,"n":%d}`, at.Format(time.RFC3339), value))
}

func (n repairNode) awaitSum(topic string, want int) {
	n.T.Helper()
	hubtest.Eventually(n.T, fmt.Sprintf("the sum %d in %s", want, topic), func() bool {
		_, answer := n.Admin("POST", "/sql", fmt.Sprintf(`{"query":"SELECT SUM(n) AS total FROM %s","from":"5d"}`, topic))
		return strings.Contains(answer, fmt.Sprintf(`{"total":%d}`, want))
	})
}

// awaitText waits until a GET returns a text.
func (n repairNode) awaitText(path, text string) {
	n.T.Helper()
	hubtest.Eventually(n.T, text+" in "+path, func() bool {
		_, answer := n.Admin("GET", path, "")
		return strings.Contains(answer, text)
	})
}

// requestRepair returns the path of the request.
func (n repairNode) requestRepair(name string) string {
	n.T.Helper()
	path := "/pipelines/" + name + "/repairs"
	return path + "/" + wiretest.AnswerOf[pipelineapi.Repair](n.Node, "POST", path, `{"from":"-4d"}`).ID
}

func TestLateReadingsCorrectAChainBesideAFailingRepair(t *testing.T) {
	slowInParallel(t)
	var mended atomic.Bool
	n := startRepairNode(t, "a", historyConfig(t), func(_ context.Context, topic string, p recompute.Piece) error {
		switch {
		case topic == "broken" && !mended.Load():
			return errors.New("a file is damaged")
		case topic == "huge", topic == "hourly" && p.Ends.Last()-p.Ends.First() >= windows.Hour:
			return recompute.ErrTooLarge
		}
		return nil
	})
	n.Device("d")
	n.Must("GET", "/pipelines", "")
	if _, err := n.parts.Log.Topic(t.Context(), "gemello.repairs"); !errors.Is(err, eventlog.ErrNoTopic) {
		t.Errorf("a hub without repairs has their topic: %v", err)
	}
	for _, name := range []string{"broken", "huge", "hourly"} {
		n.applySum(name, "n", "devices", "hour")
	}
	n.applySum("daily", "n", "hourly", "day")
	for hour := range 3 {
		n.sendLate(hour, 1)
	}
	n.awaitSum("daily", 3)
	n.awaitText("/pipelines/broken", "repairs are delayed: a file is damaged")
	mended.Store(true)
	n.sendLate(1, 10)
	for _, topic := range []string{"hourly", "daily", "broken"} {
		n.awaitSum(topic, 13)
	}
	n.awaitText("/pipelines/huge", "because one window needs more memory")

	request := n.requestRepair("daily")
	n.awaitText(request, `"state":"done","percent":100,"added":0,"changed":0,"withdrawn":0`)
	_, client := declaredRoutes(t)
	for path, schema := range map[string]string{request: "Repair", "/pipelines/huge/repairs": "RepairStatus", "/pipelines/daily": "Pipeline"} {
		if err := client.CheckSchema(schema, n.Must("GET", path, "")); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestARepairWaitsForATransactionThatHidesResults(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	n.Device("d")
	n.applySum("p", "n", "devices", "hour")
	writer, err := n.parts.Log.NewTerm(t.Context(), "slow", eventlog.TermOptions{Timeout: time.Minute, MaxBytes: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	parts := 0
	err = writer.CommitParts(t.Context(), func() []eventlog.Row {
		parts++
		if parts <= 4 { // the later parts push the first part into the log
			return []eventlog.Row{{Topic: "p", Value: []byte("{}")}}
		}
		n.sendLate(1, 1)
		n.awaitText("/pipelines/p", "has not ended its transaction")
		successor, err := n.parts.Log.NewTerm(t.Context(), "slow", eventlog.TermOptions{}) // aborts the transaction
		if err != nil {
			t.Fatal(err)
		}
		successor.Close()
		return nil
	})
	if err == nil {
		t.Fatal("the transaction was not aborted")
	}
	n.awaitSum("p", 1)
}

func TestARequestRefusesACompactedResultTopic(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	if err := n.parts.Log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "p", Partitions: 1, Compacted: true}); err != nil {
		t.Fatal(err)
	}
	n.Must("PUT", "/pipelines/p", `{"query":"SELECT deviceId, COUNT(*) AS n INTO p FROM devices GROUP BY deviceId, TumblingWindow(hour, 1)"}`)
	if _, answer := n.Admin("POST", "/pipelines/p/repairs", `{"from":"-4d"}`); !strings.Contains(answer, "topic p is compacted") {
		t.Errorf("the request is not refused: %s", answer)
	}
}

func TestPendingRepairsMoveToAnotherNode(t *testing.T) {
	slowInParallel(t)
	address, location := logtest.Serve(t, logtest.Options{}).Addr(), t.TempDir()
	start := func(name string, fault repairFault) repairNode {
		c := historyConfig(t, address)
		c.Cluster.Listen, c.History.Location = "127.0.0.1:0", location
		return startRepairNode(t, name, c, fault)
	}
	a := start("a", hangingRepair)
	a.Device("d")
	a.applySum("stored", "n", "devices", "hour")
	a.sendLate(1, 1)
	a.awaitText("/pipelines/stored/repairs", `"due":1`)
	a.applySum("requested", "n * 2", "devices", "hour")
	request := a.requestRepair("requested") // its commit also moves the first mark into a ledger
	a.sendLate(5, 10)

	b := start("b", nil)
	b.awaitText(request, `"state":`)
	a.Stop()
	b.awaitSum("stored", 11)
	b.awaitSum("requested", 22)
	b.awaitText(request, `"state":"done"`)
}

func TestARequestFollowsEditsAndEndsWithACancellationOrItsPipeline(t *testing.T) {
	slowInParallel(t)
	var hang atomic.Bool
	var hanging atomic.Int32
	n := startRepairNode(t, "a", historyConfig(t), func(ctx context.Context, topic string, p recompute.Piece) error {
		if !hang.Load() {
			return nil
		}
		hanging.Add(1)
		defer hanging.Add(-1)
		return hangingRepair(ctx, topic, p)
	})
	awaitPieces := func(want int32) {
		t.Helper()
		hubtest.Eventually(t, fmt.Sprint(want, " running pieces"), func() bool { return hanging.Load() == want })
	}
	n.Device("d")
	n.sendLate(1, 1)
	n.applySum("p", "n", "devices", "hour")
	hang.Store(true)

	request := n.requestRepair("p")
	awaitPieces(1)
	n.wantRefusal(n.Secret, "DELETE", "/pipelines/p/repairs?id=", "", http.StatusNotFound, "no recent repair")
	n.Must("DELETE", "/pipelines/p/repairs", "")
	n.awaitText(request, `"state":"canceled"`)
	awaitPieces(0)

	request = n.requestRepair("p")
	awaitPieces(1)
	n.Must("DELETE", "/pipelines/p", "")
	awaitPieces(0)
	n.applySum("p", "n", "devices", "hour")
	n.wantRefusal(n.Secret, "GET", request, "", http.StatusNotFound, "no recent repair")

	request = n.requestRepair("p")
	awaitPieces(1)
	hang.Store(false)
	n.applySum("p", "n * 7", "devices", "hour")
	n.awaitText(request, `"state":"done","percent":100,"added":1,"changed":0`)
	n.awaitSum("p", 7)

	operator := n.createUser("operator")
	n.wantRefusal(operator, "POST", "/pipelines/p/repairs", `{"from":"2999-01-01T00:00:00Z","to":"2999-02-01T00:00:00Z"}`, http.StatusBadRequest, "the range is empty")
	n.wantRefusal(operator, "POST", "/pipelines/p/repairs", `{"to":"-1d"}`, http.StatusBadRequest, "'from'")
}
