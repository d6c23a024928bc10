package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/logtest"
)

// leaveOpen writes to the first partition of some topics, in a transaction that the caller must end.
func leaveOpen(t *testing.T, seed string, topics ...string) *kgo.Client {
	t.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(seed), kgo.TransactionalID("stuck"), kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)

	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	for _, topic := range topics {
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("k"), Value: []byte("{}")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	return producer
}

// heldBack returns the messages of that code among the warnings of a query.
func (n repairNode) heldBack(source string) (messages []string) {
	n.T.Helper()
	answer := wiretest.AnswerOf[struct{ Warnings []warning.Coded }](n.Node, "POST", "/sql", fmt.Sprintf(`{"query":"SELECT COUNT(*) AS n FROM %s"}`, source))
	for _, w := range answer.Warnings {
		if w.Code == history.HeldBack {
			messages = append(messages, w.Message)
		}
	}
	return messages
}

func TestATransactionThatHoldsBackATopicIsNamed(t *testing.T) {
	slowInParallel(t)
	var skipped atomic.Int64
	clock := nodetime.New(nodetime.Options{Now: func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }})
	var n repairNode
	peek := hub.Feature{Name: "peek", Open: func(p *hub.Parts) (*hub.Hooks, error) { n.parts = p; return &hub.Hooks{}, nil }}
	seed := logtest.Serve(t, logtest.Options{}).Addr()
	n.Client = &wiretest.Client{Node: wiretest.Start(t, historyConfig(t, seed), func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		return hub.Serve(ctx, hub.Options{Config: c, Features: append(features.All(features.Options{}), peek), Clock: clock, Ready: ready})
	})}

	for _, topic := range []string{"source", "watched", "delivered", "foreign"} {
		n.Must("PUT", "/topics/"+topic, "{}")
	}
	n.Must("PUT", "/topics/prices", `{"compacted":true}`)
	n.Must("PUT", "/pipelines/priced", `{"query":"SELECT p.price INTO priced FROM devices d JOIN prices p ON d.item = p.item","references":{"prices":{"topic":"prices"}}}`)
	n.Must("PUT", "/pipelines/copy", `{"query":"SELECT n INTO results FROM source"}`)
	n.Must("PUT", "/alarm-rules/high", `{"topic":"watched","key":"deviceId","when":"n > 5"}`)
	n.Must("PUT", "/sinks/files", `{"topic":"delivered","files":"held"}`)
	hubtest.Eventually(t, "the result topic", func() bool { return n.parts.FindTopic(t.Context(), "results") == nil })

	used := []string{"source", "watched", "delivered", "prices"}
	held := append([]string{"foreign"}, used...)
	producer := leaveOpen(t, seed, held...)
	for _, topic := range held {
		if got := n.heldBack(topic); got != nil {
			t.Errorf("a young transaction causes the warning %q", got)
		}
	}

	// The status must notice without the help of a query.
	skipped.Add(int64(2 * time.Minute))
	var problem api.Component
	hasProblem := func() bool {
		health := wiretest.AnswerOf[struct{ Components []api.Component }](n.Node, "GET", "/health", "")
		i := slices.IndexFunc(health.Components, func(c api.Component) bool { return c.Name == "topic reading" })
		if i >= 0 {
			problem = health.Components[i]
		}
		return i >= 0
	}
	hubtest.Eventually(t, "a problem that names the hub's topics", func() bool {
		return hasProblem() && !slices.ContainsFunc(used, func(topic string) bool { return !strings.Contains(problem.Cause, topic+" partition 0") })
	})

	for table, topic := range map[string]string{"source": "source", "results": "source", "foreign": "foreign"} {
		got := n.heldBack(table)
		if len(got) != 1 || !strings.Contains(got[0], "topic "+topic+" partition 0 from offset 0 since") || !strings.Contains(got[0], "kafka-transactions.sh abort") {
			t.Errorf("a query of %s has the warnings %q", table, got)
		}
	}
	if got := n.heldBack("devices"); got != nil {
		t.Errorf("a query of the devices has the warnings %q", got)
	}
	_, frames := n.Do("GET", n.Info.Admin+"/api/v1/topics/results/export?format=jsonl", "", "Authorization", "Bearer "+n.Secret, "Accept", export.FramesType)
	if !strings.Contains(frames, history.HeldBack) {
		t.Errorf("an export does not warn: %q", frames)
	}
	if !hasProblem() || problem.State != api.Degraded || strings.Contains(problem.Cause, "foreign") {
		t.Errorf("the problem is %+v", problem)
	}

	// The commit would fail if the hub had aborted the transaction.
	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the end of the warnings and the problem", func() bool {
		return !slices.ContainsFunc(held, func(topic string) bool { return n.heldBack(topic) != nil }) && !hasProblem()
	})
}

func TestQueriesOfUsersDoNotStopARepair(t *testing.T) {
	slowInParallel(t)
	c := historyConfig(t)
	c.Limits.TotalMemory = 2 << 30 // two places
	n := startRepairNode(t, "a", c, nil)
	n.Device("d")
	n.applySum("p", "n", "devices", "hour")
	for _, name := range []string{"ana", "ben"} {
		_, place, err := n.parts.Past.Start(t.Context(), pastsql.Task{User: users.User{Name: name}})
		if err != nil {
			t.Fatal(err)
		}
		defer place.Release()
	}

	n.sendLate(1, 5)
	n.awaitSum("p", 5)
}
