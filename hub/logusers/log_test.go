package logusers

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The log starts empty, as gemello log does, and a hub appears in it later.
func TestALogFindsTheUsersOfItsHub(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	options := logserver.Options{Dir: t.TempDir(), Users: []logserver.User{{Name: "node", Password: "pw"}}}
	l, err := Start(ctx, options, "")
	check(t, err)
	defer func() { check(t, l.Close()) }()
	open := func(user, secret string) (*eventlog.Log, error) {
		return eventlog.Open(ctx, eventlog.Options{Seeds: []string{l.Addr()}, SASL: signin.SASL{Mechanism: "SCRAM-SHA-512", User: user, Password: secret}})
	}
	node, err := open("node", "pw")
	check(t, err)
	defer node.Close()
	check(t, node.EnsureTopics(ctx, append(eventlog.AllHubTopics("plant", 1, eventlog.HubTopicOptions{}), eventlog.TopicSpec{Name: "results", Partitions: 1})...))
	term, err := node.NewTerm(ctx, "plant.settings", eventlog.TermOptions{})
	check(t, err)
	defer term.Close()
	store := func(u users.User) string {
		secret, credentials, err := users.NewSecret(rand.Reader)
		check(t, err)
		account, err := json.Marshal(users.Account{User: u, Credentials: credentials})
		check(t, err)
		value, err := json.Marshal(users.Record{Format: u.RecordFormat(), Account: account})
		check(t, err)
		check(t, term.Commit(ctx, []eventlog.Record{{Topic: "plant.settings", Key: []byte(users.SettingPrefix + u.Name), Value: value}}))
		return secret
	}
	sees := func(user, secret string, want ...string) {
		t.Helper()
		client, err := open(user, secret)
		check(t, err)
		defer client.Close()
		got, err := client.TopicNames(ctx)
		if slices.Sort(got); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s sees %v, want %v; error %v", user, got, want, err)
		}
	}

	old := store(users.User{Name: "ana", Role: users.Viewer, Topics: []string{"*"}})
	sees("ana", old, "results")
	secret := store(users.User{Name: "ana", Role: users.Viewer, Topics: []string{"*"}})
	if client, err := open("ana", old); err == nil {
		client.Close()
		t.Error("a replaced secret still works")
	}
	sees("ana", secret, "results")

	// The name of the alarm topic is closed to a limited user, whether or not the hub has claimed it.
	secret = store(users.User{Name: "mia", Role: users.Operator, Devices: "tags.a", Topics: []string{"*", "plant.*"}})
	sees("mia", secret, "results")
	for _, c := range []struct {
		alarms string
		want   []string
	}{{"results", nil}, {"pages", []string{"results"}}} {
		e := settings.AlarmTopicEntry(c.alarms, false)
		check(t, term.Commit(ctx, []eventlog.Record{{Topic: "plant.settings", Key: []byte(e.Key), Value: e.Value}}))
		sees("mia", secret, c.want...)
	}

	check(t, node.EnsureTopics(ctx, eventlog.HubTopics("other", 1, eventlog.HubTopicOptions{})...))
	secret = store(users.User{Name: "boss", Role: users.Admin})
	readable := []string{"plant.dead-letter", "plant.events", "plant.late", "plant.twins", "results"}
	sees("boss", secret, readable...)
	boss, err := open("boss", secret)
	check(t, err)
	defer boss.Close()
	if boss.DeleteTopics(ctx, "plant.events") == nil {
		t.Error("an admin has deleted a topic of the hub")
	}

	check(t, l.Close())
	l, err = Start(ctx, options, "plant")
	check(t, err)
	sees("boss", secret, readable...)
}
