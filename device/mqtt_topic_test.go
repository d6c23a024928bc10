package device

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAMessageTakesItsTopicFromAFieldOrAProperty(t *testing.T) {
	property := func(name, topic string) map[string]string { return map[string]string{"a": "1", name: topic, "z": "2"} }
	for name, tt := range map[string]struct {
		in         CommandInput
		topic, bag string
		size       int
		refusal    string
	}{
		"field":            {in: CommandInput{Topic: "c/d", Body: "ON"}, topic: "c/d", size: 5},
		"property":         {in: CommandInput{Properties: property("Gemello-MQTT-Topic", "c/d e")}, topic: "c/d e", bag: "a=1&z=2", size: 9},
		"another property": {in: CommandInput{Properties: property("topic", "c")}, bag: "a=1&topic=c&z=2", size: 10},
		"both":             {in: CommandInput{Topic: "c", Properties: property(TopicProperty, "d")}, refusal: "more than one"},
		"empty property":   {in: CommandInput{Properties: property(TopicProperty, "")}, refusal: "empty"},
		"wildcard":         {in: CommandInput{Topic: "c/#"}, refusal: "+ or #"},
		"twin":             {in: CommandInput{Topic: "$iothub/twin/PATCH/properties/desired/"}, refusal: "Azure"},
		"devicebound":      {in: CommandInput{Topic: "devices/d/messages/devicebound/x"}, refusal: "Azure"},
		"reserved":         {in: CommandInput{Topic: "$share/g/c"}, refusal: "reserved"},
	} {
		c, err := tt.in.To(Ref{Device: "d"})
		if tt.refusal != "" {
			if !errors.Is(err, ErrArgument) || !strings.Contains(err.Error(), tt.refusal) {
				t.Errorf("%s: %v, want %q", name, err, tt.refusal)
			}
		} else if err != nil || c.Topic != tt.topic || c.Bag != tt.bag || c.Size != tt.size {
			t.Errorf("%s: %+v, %v", name, c, err)
		}
	}
}

func TestAReceiverGetsOnlyItsCommands(t *testing.T) {
	var full CommandQueue
	for i, topic := range []string{"a", "", "b", "", "a"} {
		if err := full.Send(Command{Sequence: int64(i), Topic: topic}, at(0)); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		to   Receiver
		want []int64
	}{
		{Receiver{}, []int64{1, 3}},
		{Receiver{Topics: []string{"b"}}, []int64{1, 2, 3}},
		{Receiver{Topics: []string{"a"}, OnlyTopics: true}, []int64{0, 4}},
	} {
		q := full
		if n := q.WaitingFor(tt.to); n != len(tt.want) {
			t.Errorf("%d commands wait for %+v", n, tt.to)
		}
		if got := given(q.Receive("s", tt.to, at(1), CommandLock, 10, 1000, tokens("l"))); !slices.Equal(got, tt.want) {
			t.Errorf("%+v got %v, want %v", tt.to, got, tt.want)
		}
		for _, c := range q.Commands() {
			if (c.Deliveries > 0) != slices.Contains(tt.want, c.Sequence) {
				t.Errorf("%+v: command %d has %d deliveries", tt.to, c.Sequence, c.Deliveries)
			}
		}
	}
}

func TestOnlyAQueueWithATopicHasVersion4(t *testing.T) {
	for example, topic := range map[string]string{"queue": "", "queue4": "a/b"} {
		var q, read CommandQueue
		if err := q.Send(Command{Sequence: 41, MessageID: "m1", Topic: topic, Ack: AckFull, Size: 5}, time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)); err != nil {
			t.Fatal(err)
		}
		b, err := q.AppendBinary(nil)
		if err != nil || !bytes.Equal(b, documented(t, example)) {
			t.Errorf("%s: the code writes %x, %v", example, b, err)
		}
		if err := read.UnmarshalBinary(b); err != nil || read.Commands()[0].Topic != topic {
			t.Errorf("%s: read %+v, %v", example, read, err)
		}
	}
}

func TestPayloadsOfMethodsOnTopics(t *testing.T) {
	for payload, want := range map[string]string{"": "", "null": "", `"ON"`: "ON", `"\"ON\""`: `"ON"`, "1.50": "1.50", `{"a": 1}`: `{"a": 1}`} {
		if got := (&MethodCall{Payload: []byte(payload)}).TopicRequest(); string(got) != want {
			t.Errorf("the payload %s is published as %q", payload, got)
		}
	}
	for body, want := range map[string]string{"": "null", "ON": `"ON"`, "21.5": "21.5", `{"a": 1}`: `{"a": 1}`, "<a": `"<a"`, " ": `" "`, "\xff": `{"base64":"/w=="}`} {
		if got, err := ReadMethodResult(200, TopicResponse([]byte(body))); err != nil || string(got.Payload) != want {
			t.Errorf("the response %q is returned as %s, %v", body, got.Payload, err)
		}
	}
}

func TestAJobPutsEachDeviceIDIntoItsTopics(t *testing.T) {
	const message, method = `{"type":"scheduleCloudToDeviceMessage","cloudToDeviceMessage":`, `{"type":"scheduleDeviceMethod","cloudToDeviceMethod":`
	j, err := ParseJob("j", []byte(message+`{"mqttTopic":"c/{{deviceId}}"}}`))
	if c, failed := j.Command(Ref{Device: "d1"}, at(0)); err != nil || failed != nil || c.Topic != "c/d1" || !j.UsesTopic() {
		t.Errorf("%+v, %v, %v", c, err, failed)
	}
	if _, err := j.Command(Ref{Device: "#"}, at(0)); !errors.Is(err, ErrArgument) {
		t.Errorf("an ID that is a wildcard: %v", err)
	}
	j, err = ParseJob("j", []byte(method+`{"mqttTopic":"c/{{deviceId}}","mqttResponseTopic":"r/{{deviceId}}"}}`))
	if c, failed := j.MethodCall(Ref{Device: "d1"}); err != nil || failed != nil || c.Topic != "c/d1" || c.ResponseTopic != "r/d1" || !j.UsesTopic() {
		t.Errorf("%+v, %v, %v", c, err, failed)
	}
	for _, bad := range []string{message + `{"mqttTopic":"c/{{id}}"}}`, message + `{"mqttTopic":"c/{id}"}}`, message + `{"mqttTopic":"c/{deviceId}"}}`, method + `{"mqttTopic":"c"}}`, method + `{"mqttTopic":"c","mqttResponseTopic":"r/+"}}`} {
		if _, err := ParseJob("j", []byte(bad)); !errors.Is(err, ErrArgument) {
			t.Errorf("%s: %v", bad, err)
		}
	}
}
