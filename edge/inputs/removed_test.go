package inputs

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestTheMessagesOfARemovedModuleAreDroppedAndCounted(t *testing.T) {
	r := newRig(t, Options{})
	for _, module := range []string{"deployed", "routed", "removed"} {
		r.route(module, 0, 3)
	}
	r.await("the messages", func() bool { return r.input("removed").Waiting == 3 })
	r.KeepOnly([]string{"deployed"}, []string{r.topic("routed")})
	r.await("the drop", func() bool { return r.input("removed").Dropped["removed"] == 3 && r.logStart("removed") == 3 })
	r.route("removed", 3, 4)
	r.await("the drop of a message that was on its way", func() bool { return r.input("removed").Dropped["removed"] == 4 })

	r.KeepAll()
	// The first message expires, which shows that the queue has looked at the second message.
	r.aged.Store(true)
	r.route("removed", 4, 5, "ttl", "1")
	r.route("removed", 5, 6)
	r.await("the expiry", func() bool { return r.input("removed").Dropped["expired"] == 1 })
	r.connect("gw", "removed").expect(5)
	r.connect("gw", "deployed").expect(0)
	r.connect("gw", "routed").expect(0)
}

func TestARunningServiceDeletesIdleInputs(t *testing.T) {
	r := newRig(t, Options{})
	for _, module := range []string{"waiting", "drained", "old1", "old2"} {
		r.route(module, 0, 1)
		r.await("the message", func() bool { return r.input(module).Waiting == 1 })
	}
	drained := r.connect("gw", "drained")
	drained.expect(0).done(device.OutcomeComplete)
	r.KeepOnly([]string{"waiting", "drained"}, nil)
	r.await("the deletion", func() bool {
		left, err := r.options.Log.TopicNames(t.Context())
		r.check(err)
		return !slices.Contains(left, r.topic("drained")) && !slices.Contains(left, r.topic("old1"))
	})
	r.connect("gw", "waiting").expect(0)

	// A module that has stayed connected reads an input that comes back.
	r.KeepAll()
	var err error
	r.term, err = r.options.Log.NewTerm(t.Context(), r.options.Hub, eventlog.TermOptions{})
	r.check(err)
	defer r.term.Close()
	r.route("drained", 1, 2)
	drained.expect(1)

	routed := []string{r.topic("waiting")}
	for i := range maxInputs - 2 {
		routed = append(routed, r.topic(fmt.Sprint("m", i)))
	}
	r.check(r.CheckRoom(routed))
	if r.CheckRoom(append(routed, r.topic("more"))) == nil {
		t.Error("there is room for more inputs than the limit")
	}
}

// onePipeline reads the topic that it names.
type onePipeline struct {
	Pipelines
	topic string
}

func (p onePipeline) Progress(topic string) (Progress, bool) { return Progress{}, topic == p.topic }

func TestOnlyEmptyInputsThatNothingUsesAreDeleted(t *testing.T) {
	r := newRig(t, Options{})
	r.route("waiting", 0, 1)
	r.route("drained", 0, 1)
	r.connect("gw", "drained").expect(0).done(device.OutcomeComplete)
	r.stop()
	topics := []string{r.topic("waiting"), r.topic("routed"), r.topic("piped"), r.options.Hub + ".other", r.topic("drained"), r.topic("new")}
	for _, name := range topics {
		r.check(r.options.Log.EnsureTopics(t.Context(), eventlog.EdgeStoreTopic(name)))
	}
	r.options.Pipelines = onePipeline{topic: r.topic("piped")}
	r.check(New(r.options).DeleteUnused(t.Context(), []string{r.topic("routed")}))
	left, err := r.options.Log.TopicNames(t.Context())
	r.check(err)
	if got := slices.DeleteFunc(slices.Clone(topics), func(name string) bool { return !slices.Contains(left, name) }); !slices.Equal(got, topics[:4]) {
		t.Errorf("the topics %q are left, want %q", got, topics[:4])
	}
}
