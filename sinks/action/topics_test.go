package action

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

func TestARowFillsInTheTopicButCannotChooseIt(t *testing.T) {
	withRig(t, definition.Sink{Action: definition.ActionCommand, MQTTTopic: "cmnd/{{deviceId}}/{{relay}}"}, func(r *rig) {
		var got []string
		r.hub.around = func(_ context.Context, a *device.Action, apply func() error) error {
			got = append(got, a.Command.Topic)
			return apply()
		}
		for _, columns := range []string{`"relay":2`, `"relay":"a/b"`, `"relay":"#"`, `"other":1`, `"relay":1,"properties.gemello-mqtt-topic":"x"`} {
			r.write(&sinks.Record{Value: []byte(`{"deviceId":"d0","message":"ON",` + columns + `}`), Timestamp: time.Now()})
		}
		if !slices.Equal(got, []string{"cmnd/d0/2"}) {
			r.Errorf("sent on %q", got)
		}
		r.wantLetters(map[int64]string{1: "add a level", 2: "wildcard", 3: "no value for {{relay}}", 4: "--mqtt-topic"})
	})
}

func TestAMethodOnTopicsNeedsNoName(t *testing.T) {
	templates, err := parseTopics(&definition.Sink{MQTTTopic: "c/{{deviceId}}", MQTTResponseTopic: "r/{{deviceId}}"})
	if err != nil {
		t.Fatal(err)
	}
	row := []byte(`{"deviceId":"d0","payload":"ON"}`)
	on, err := templates.render(&sinks.Record{Value: row})
	if err != nil {
		t.Fatal(err)
	}
	if r, err := parse(device.KindMethod, row, on); err != nil || r.call.Topic != "c/d0" || r.call.ResponseTopic != "r/d0" {
		t.Errorf("%+v, %v", r.call, err)
	}
}

func TestTopicsMustSuitTheAction(t *testing.T) {
	for _, def := range []definition.Sink{
		{Action: definition.ActionTwin, MQTTTopic: "c"},
		{Action: definition.ActionCommand, MQTTTopic: "c", MQTTResponseTopic: "r"},
		{Action: definition.ActionCommand, MQTTTopic: "c/#"},
		{Action: definition.ActionMethod, MQTTTopic: "c"},
		{Action: definition.ActionMethod, MQTTTopic: "c", MQTTResponseTopic: "$iothub/x"},
	} {
		if _, err := New(def, Options{}); err == nil {
			t.Errorf("%s on %q and %q is accepted", def.Action, def.MQTTTopic, def.MQTTResponseTopic)
		}
	}
}
