package engine

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestARuleThatKeepsWaitingForItsTopicIsAProblem(t *testing.T) {
	slow(t)
	t.Parallel()
	r := newRig(t, true)
	r.apply(warm())
	n := r.start()
	r.wantProblem(n, "warm", "topic rows does not exist")
	r.ahead.Store(int64(2 * time.Minute))
	r.eventually("the problem", func() bool {
		p := n.Problem()
		return p != nil && strings.Contains(p.Detail, "warm cannot read its topic")
	})
	if status, err := n.Status(r.Context()); err != nil || status.Problem != "" {
		t.Errorf("all rules have the problem %q, %v", status.Problem, err)
	}
	r.createTopic(eventlog.TopicSpec{Name: "rows", Partitions: 1})
	r.eventually("the end of the problem", func() bool { return n.Problem() == nil })
}
