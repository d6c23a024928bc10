package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// pastRig is a node with the devices a and b in a group, and the device secret-1 outside of it.
type pastRig struct {
	historyNode
	secret string // of the limited operator
}

func newPastRig(t *testing.T, topics string) pastRig {
	c := historyConfig(t)
	c.Log.Partitions = 1 // so that a stream has the messages in the order in which they were sent
	n := startHistoryNode(t, c, hub.Options{})
	for id, site := range map[string]string{"a": "milan", "b": "milan", "secret-1": "secret"} {
		n.Device(id)
		n.Must("PATCH", "/twins/"+id, fmt.Sprintf(`{"tags":{"site":%q}}`, site))
	}
	user := `{"name":"mia","role":"operator","devices":"tags.site = 'milan'","topics":` + topics + `}`
	return pastRig{n, wiretest.AnswerOf[struct{ Secret string }](n.Node, "POST", "/users", user).Secret}
}

// want checks that an answer to the limited user has some texts, and names no other device.
func (r pastRig) want(method, path, body string, texts ...string) {
	r.T.Helper()
	status, answer := r.Do(method, r.Info.Admin+"/api/v1"+path, body, "Authorization", "Bearer "+r.secret)
	for _, text := range texts {
		if status != 200 || !strings.Contains(answer, text) || strings.Contains(answer, "secret") {
			r.T.Errorf("%s %s %s: %d %s, want %s", method, path, body, status, answer, text)
		}
	}
}

// follow opens a stream as the limited user, and returns a function that reads up to a line with a text.
func (r pastRig) follow(request string) (until func(text string) (before string)) {
	lines := openEventStream(r.Node, r.secret, request)
	return func(text string) (before string) {
		r.T.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return before
			}
			before += lines.Text() + "\n"
		}
		r.T.Fatalf("%s has ended without %s: %s (%v)", request, text, before, lines.Err())
		return ""
	}
}

func TestALimitedUserReadsOnlyThePastOfTheGroup(t *testing.T) {
	t.Parallel()
	r := newPastRig(t, "null")
	for range 2 { // once for the files, and once for the log
		r.flush()
		r.Message("a", `{"n":1}`)
		r.Message("b", `{"n":10}`)
		r.Message("secret-1", `{"n":100,"secretField":true}`)
		r.Message("secret-1", `secret text`)
	}
	const total = `{"query":"SELECT SUM(n) AS total, MAX($twin.tags.site) AS site FROM devices"}`
	r.want("POST", "/sql", total, `{"total":22,"site":"milan"}`, `"rowsScanned":4`)
	r.want("GET", "/devices/b/history", "", `{"n":10}`)
	r.wantRefusal(r.secret, "GET", "/devices/secret-1/history", "", 404, "DeviceNotFound")
	r.want("GET", "/topics/devices/fields", "", `"records":4`, `"path":["n"]`)
	r.want("GET", "/topics/gemello.device-log/fields", "", `"records":4`)
	r.want("GET", "/topics/gemello.device-log/records?from=start", "", `{"n":1}`, `{"n":10}`)
	r.want("GET", "/topics/gemello.device-log/records?last=1", "", `{"n":10}`)
	r.wantRefusal(r.secret, "GET", "/topics/gemello.device-log/records?steps=2", "", 403, "whole hub")

	r.Must("PUT", "/dashboards/plant", `{"audience":["everyone"],"variables":[{"name":"device","devices":"SELECT deviceId FROM devices"}],"panels":[
		{"kind":"number","sql":"SELECT SUM(n) AS total FROM devices WHERE deviceId = @device"},
		{"kind":"number","devices":"SELECT COUNT() AS devices FROM devices"},
		{"kind":"table","sql":"SELECT n FROM devices WHERE deviceId = 'secret-1'"}]}`)
	r.wantDashboard(r.Secret, `{}`, `{"total":222}`, `{"devices":3}`)
	r.wantDashboard(r.secret, `{}`, `"choices":["a","b"]`, `{"total":22}`, `{"devices":2}`)
	r.wantDashboard(r.secret, `{"variables":{"device":"secret-1"}}`, `{"total":null}`)
	r.want("GET", "/dashboards/plant", "", `"hiddenPanels":1`)

	streams := []func(string) string{
		r.follow("GET topics/gemello.device-log/records?follow=true&last=1&telemetry=true"),
		r.follow(`POST live {"follow":{"log":{"topic":"gemello.device-log","last":1}}}`),
	}
	for _, until := range streams {
		until(`{"n":10}`)
	}
	r.Must("PATCH", "/twins/b", `{"tags":{"site":"rome"}}`)
	hubtest.Eventually(t, "the group's change", func() bool {
		_, answer := r.Do("POST", r.Info.Admin+"/api/v1/sql", total, "Authorization", "Bearer "+r.secret)
		return strings.Contains(answer, `{"total":2,`)
	})
	r.wantDashboard(r.secret, `{}`, `"choices":["a"]`, `{"total":2}`, `{"devices":1}`)
	r.Message("b", `{"secret":true}`)
	r.Message("secret-1", `{}`)
	r.Message("a", `{"last":true}`)
	for _, until := range streams {
		if before := until(`{"last":true}`); strings.Contains(before, "secret") {
			t.Errorf("a stream shows a device outside the group: %s", before)
		}
	}
}

func TestALimitedUserCannotReadTheEventsOrAlarmTopics(t *testing.T) {
	t.Parallel()
	r := newPastRig(t, `["*","gemello.*","pages"]`)
	r.Must("PUT", "/topics/results", "")
	waiting := r.follow(`POST live {"follow":{"t":{"topic":"pages"}}}`)
	waiting("NotFound")
	r.Must("PUT", "/alarms/topic", `{"topic":"pages"}`)
	r.Must("PUT", "/alarm-rules/hot", `{"when":"n > 1"}`)
	waiting("Forbidden")

	closed := []string{"pages", "gemello.events", "gemello.twins", "gemello.late", "gemello.dead-letter"}
	for _, route := range []string{"", "/records", "/series", "/export?format=csv", "/fields", "/connection"} {
		r.wantRefusal(r.secret, "GET", "/topics/results"+route, "", 200, "")
		for _, topic := range closed {
			r.wantRefusal(r.secret, "GET", "/topics/"+topic+route, "", 403, "cannot read topic")
		}
	}
	r.wantRefusal(r.secret, "GET", "/topics/devices/export?format=csv", "", 403, "gemello sql")
	r.wantRefusal(r.secret, "PUT", "/topics/own", "", 403, "whole hub")
	if _, list := r.Do("GET", r.Info.Admin+"/api/v1/topics", "", "Authorization", "Bearer "+r.secret); strings.Count(list, `"topic":`) != 1 {
		t.Errorf("the list of topics is %s", list)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 5*hubtest.Patience) // for all clients together
	defer cancel()
	kafka := func(options ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(r.Info.Kafka...), kgo.SASL(scram.Auth{User: "mia", Pass: r.secret}.AsSha512Mechanism()))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client
	}
	wantDenied := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("%s: %v, want a refusal", what, err)
		}
	}
	for _, topic := range closed {
		wantDenied("reading "+topic, kafka(kgo.ConsumeTopics(topic)).PollFetches(ctx).Err())
	}
	wantDenied("writing", kafka(kgo.DisableIdempotentWrite()).ProduceSync(ctx, &kgo.Record{Topic: "results"}).FirstErr())

	// An open connection follows a change of the user.
	writer, err := kgo.NewClient(kgo.SeedBrokers(r.Info.Kafka...))
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	if err := writer.ProduceSync(ctx, &kgo.Record{Topic: "results"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	reader := kafka(kgo.ConsumeTopics("results"), kgo.FetchMaxWait(time.Second))
	if fetches := reader.PollFetches(ctx); fetches.NumRecords() != 1 {
		t.Fatalf("%d records of the result topic were read: %v", fetches.NumRecords(), fetches.Err())
	}
	r.Must("PATCH", "/users/mia", `{"topics":null}`)
	wantDenied("reading after the change", reader.PollFetches(ctx).Err())
}
