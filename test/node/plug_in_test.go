package node

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// guestBook is a feature with a topic and a leader. Each leader signs the book.
func guestBook() hub.Feature {
	return hub.Feature{
		Name: "guest book", Topics: guestBookTopics,
		Open: func(p *hub.Parts) (*hub.Hooks, error) {
			p.Lead(lead.Job{Name: "guest book", Run: func(ctx context.Context) {
				if signGuestBook(ctx, p) == nil { // otherwise the node calls Run again
					<-ctx.Done()
				}
			}})
			return &hub.Hooks{}, nil
		},
	}
}

func guestBookTopics(hubName string) []backup.OwnedTopic {
	spec := eventlog.TopicSpec{Name: eventlog.HubTopic(hubName, "guests"), Partitions: 1, Compacted: true, Internal: true}
	return []backup.OwnedTopic{{TopicSpec: spec, Owner: "the guest book", Backup: backupfile.KindTopic}}
}

func signGuestBook(ctx context.Context, p *hub.Parts) error {
	topic := guestBookTopics(p.Config.Hub)[0]
	if err := p.Topics.Claim(ctx, topic); err != nil {
		return err
	}
	if err := p.Log.EnsureTopics(ctx, topic.TopicSpec); err != nil {
		return err
	}
	term, err := p.Log.NewTerm(ctx, topic.Name, eventlog.TermOptions{}) // fences the previous leader
	if err != nil {
		return err
	}
	defer term.Close()
	return term.Commit(ctx, []eventlog.Record{{Topic: topic.Name, Key: []byte(p.Node), Value: []byte("was here")}})
}

// guestNode is a node whose parts the test can use.
type guestNode struct {
	brokerNode
	parts *hub.Parts
}

func startGuestNode(t *testing.T, name string, c *config.Config, list ...hub.Feature) (n guestNode) {
	t.Helper()
	c.Node.Name = name
	list = append(list, hub.Feature{Name: "peek", Open: func(p *hub.Parts) (*hub.Hooks, error) { n.parts = p; return &hub.Hooks{}, nil }})
	n.Client = &wiretest.Client{Node: wiretest.Start(t, c, func(ctx context.Context, c *config.Config, ready func(*datadir.RunInfo)) error {
		drain := hub.NewDrain()
		drain.Hurry()
		return hub.Serve(ctx, hub.Options{Config: c, Features: list, Adopt: true, Drain: drain, Ready: ready})
	})}
	return n
}

// awaitGuest waits until a node has signed, and checks that users cannot use the book.
func (n guestNode) awaitGuest(name string) {
	n.T.Helper()
	hubtest.Eventually(n.T, "the signature of "+name, func() bool {
		book, err := n.parts.Log.ReadSnapshot(n.T.Context(), "gemello.guests")
		return err == nil && string(book[name]) == "was here"
	})
	n.wantRefusal(n.Secret, "GET", "/topics/gemello.guests/records?follow=false", "", http.StatusNotFound, "internal")
	n.wantRefusal(n.Secret, "PUT", "/topics/gemello.guests", "{}", http.StatusBadRequest, "reserved")
}

func TestANewFeaturesTopicIsHiddenAndSurvivesARestore(t *testing.T) {
	t.Parallel()
	n := startGuestNode(t, "a", historyConfig(t), guestBook())
	n.awaitGuest("a")
	hubtest.Eventually(t, "a refusal on the Kafka port", func() bool {
		err := n.describeWithKafka("gemello.guests")
		return err != nil && strings.Contains(err.Error(), "TOPIC_AUTHORIZATION_FAILED")
	})
	file := n.Must("GET", "/backup", "")
	n.Stop()

	o := backup.RestorePlanOptions{Open: func() (*backupfile.Reader, error) { return backupfile.NewReader(strings.NewReader(file)) }, Partitions: 2, Now: time.Now()}
	var err error
	for o.Verified, err = o.Open(); err == nil; {
		_, err = o.Verified.Next()
	}
	if !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if _, err := backup.PlanRestore(t.Context(), o); err == nil || !strings.Contains(err.Error(), "does not know its topic") {
		t.Errorf("a build without the feature plans the restore with the error %v", err)
	}
	o.OwnedTopics = hub.OwnedTopics(append(features.All(features.Options{}), guestBook()), "gemello")
	plan, err := backup.PlanRestore(t.Context(), o)
	in, unreadable := o.Open()
	if err := errors.Join(err, unreadable); err != nil {
		t.Fatal(err)
	}
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	c := historyConfig(t, server.Addr())
	if err := backup.Restore(t.Context(), in, backup.RestoreOptions{Log: log, Topics: hub.TopicOptions(c), Plan: plan, Now: o.Now}); err != nil {
		t.Fatal(err)
	}
	n = startGuestNode(t, "b", c, guestBook())
	n.awaitGuest("a")
	n.awaitGuest("b")
}

func TestANewFeatureLeadsOnANodeOfItsOwn(t *testing.T) {
	slowInParallel(t)
	address := logtest.Serve(t, logtest.Options{}).Addr()
	location := t.TempDir()
	start := func(name string) guestNode {
		c := historyConfig(t, address)
		c.Cluster.Listen, c.History.Location, c.Log.Partitions = "127.0.0.1:0", location, 1
		n := startGuestNode(t, name, c, append(features.All(features.Options{}), guestBook())...)
		hubtest.Eventually(t, "the address of "+name, func() bool { return n.parts.Actors.Setting(settings.Member+n.parts.Actors.Process()) != nil })
		return n
	}
	b := start("b")
	b.awaitGuest("b")
	start("a")
	start("c")
	hubtest.Eventually(t, "one leader on each node", func() bool {
		health := wiretest.AnswerOf[struct{ Components []api.Component }](b.Node, "GET", "/health", "")
		return slices.ContainsFunc(health.Components, func(c api.Component) bool {
			return c.Name == "leaders" && strings.Contains(c.Cause, " on a") && strings.Contains(c.Cause, " on b") && strings.Contains(c.Cause, " on c")
		})
	})
}
