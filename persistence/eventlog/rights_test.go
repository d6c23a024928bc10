package eventlog_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestADenialNamesTheRightAndHindersNoOtherTopic(t *testing.T) {
	ctx := within(t)
	owner, server := logtest.Start(t, logtest.Options{
		Users:  []logserver.User{{Name: "node", Password: "secret"}},
		Grants: map[string][]access.Grant{"node": {{May: access.Read, Prefix: "open"}}},
	})
	if err := owner.EnsureTopics(ctx, eventlog.TopicSpec{Name: "open", Partitions: 1}, eventlog.TopicSpec{Name: "closed", Partitions: 1}); err != nil {
		t.Fatal(err)
	}
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: []string{server.Addr()}, SASL: signin.SASL{Mechanism: "SCRAM-SHA-256", User: "node", Password: "secret"}})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	topics, err := log.Topics(ctx, "closed", "open")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := topics.Info("open"); err != nil || log.CheckRead(ctx, "open") != nil || log.CheckRead(ctx, "open-later") != nil {
		t.Errorf("a permitted topic is refused: %v", err)
	}
	_, undescribed := topics.Info("closed")
	for right, err := range map[string]error{
		"Describe":     undescribed,
		"Read":         log.CheckRead(ctx, "closed"),
		"Write":        log.CheckWrite(ctx, "open"),
		"Create":       log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "open-later", Partitions: 1}),
		"Alter":        log.GrowTopic(ctx, "open", 2),
		"AlterConfigs": log.AlterConfig(ctx, "open", eventlog.ConfigRetention, "1000"),
		"Delete":       log.DeleteTopics(ctx, "open"),
	} {
		if !eventlog.Denied(err) || !strings.Contains(fmt.Sprint(err), "lacks the right "+right+" ") {
			t.Errorf("without the right %s, the error is %v", right, err)
		}
	}

	// The client caches a denial among the metadata of all topics, also while Extents is running.
	for range 20 {
		var denied sync.WaitGroup
		denied.Go(func() {
			for range 5 {
				if _, err := log.Topic(ctx, "closed"); !eventlog.Denied(err) {
					t.Errorf("the closed topic gives the error %v", err)
				}
			}
		})
		extents, err := log.Extents(ctx)
		denied.Wait()
		if err != nil || len(extents) != 1 || extents[0].Topic != "open" {
			t.Fatalf("beside a denied request, the extents are %v, and the error is %v", extents, err)
		}
	}
}
