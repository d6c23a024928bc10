package node

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/wiretest"
)

// describeWithKafka returns the error that a Kafka client gets for a topic.
func (n brokerNode) describeWithKafka(topic string, options ...kgo.Opt) error {
	n.T.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(n.Info.Kafka[0]))...)
	if err != nil {
		n.T.Fatal(err)
	}
	defer client.Close()
	topics, err := kadm.NewClient(client).ListTopics(n.T.Context(), topic)
	return errors.Join(err, topics[topic].Err)
}

func TestTheBrokersTopicsBelongToUsersUntilTheBrokerFirstRuns(t *testing.T) {
	slowInParallel(t)
	c := historyConfig(t)
	wiretest.PresetCertificates(t, c)
	n := startBrokerNode(t, c)
	admin := kgo.SASL(scram.Auth{User: "a-admin", Pass: n.createUser("admin")}.AsSha256Mechanism())
	n.Must("PUT", "/topics/"+brokerLog, `{}`)
	if err := errors.Join(n.describeWithKafka(brokerLog), n.describeWithKafka(brokerLog, admin)); err != nil || len(n.Records(brokerLog)) != 0 {
		t.Errorf("the user's topic cannot be read: %v", err)
	}
	n.Stop()

	c.MQTT.Broker = true
	err := hub.Serve(t.Context(), hub.Options{Config: c, Features: features.All(features.Options{})})
	if err == nil || !strings.Contains(err.Error(), "needs the topic name "+brokerLog) {
		t.Fatalf("with the broker, the node returns %v", err)
	}
	c.MQTT.Broker = false
	n = startBrokerNode(t, c)
	n.Must("DELETE", "/topics/"+brokerLog, "")
	n.Stop()
	c.MQTT.Broker = true
	n = startBrokerNode(t, c)
	publishAll(n.app(n.createUser("operator"), "app"), true, "door/code=1234")
	n.Stop()

	c.MQTT.Broker = false
	n = startBrokerNode(t, c)
	for _, topic := range []string{brokerLog, brokerState} {
		for _, r := range []struct {
			method, path, body string
			status             int
			text               string
		}{
			{"GET", "/topics/TOPIC", ``, http.StatusNotFound, "internal"},
			{"GET", "/topics/TOPIC/records?follow=false", ``, http.StatusNotFound, "internal"},
			{"PATCH", "/topics/TOPIC", `{"retention":"1h"}`, http.StatusNotFound, "internal"},
			{"PUT", "/topics/TOPIC", `{}`, http.StatusBadRequest, "reserved"},
			{"DELETE", "/topics/TOPIC?force=true", ``, http.StatusBadRequest, "belongs to the hub"},
			{"PUT", "/pipelines/p", `{"query":"SELECT * INTO out FROM [TOPIC]"}`, http.StatusBadRequest, "internal"},
			{"PUT", "/pipelines/p", `{"query":"SELECT * INTO [TOPIC] FROM devices"}`, http.StatusBadRequest, "reserved"},
			{"PUT", "/sinks/s", `{"topic":"TOPIC","files":"copy"}`, http.StatusBadRequest, "internal"},
			{"PUT", "/alarm-rules/r", `{"topic":"TOPIC","when":"t > 1"}`, http.StatusBadRequest, "internal"},
			{"POST", "/sql", `{"query":"SELECT * FROM [TOPIC]","from":"1h"}`, http.StatusForbidden, "internal"},
		} {
			n.wantRefusal(n.Secret, r.method, strings.Replace(r.path, "TOPIC", topic, 1), strings.Replace(r.body, "TOPIC", topic, 1), r.status, r.text)
		}
		for _, err := range []error{n.describeWithKafka(topic), n.describeWithKafka(topic, admin)} {
			if err == nil || !strings.Contains(err.Error(), "TOPIC_AUTHORIZATION_FAILED") {
				t.Errorf("a Kafka client asks for %s, and gets the error %v", topic, err)
			}
		}
	}
}
