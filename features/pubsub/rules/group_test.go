package rules

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/users"
)

func TestALimitedUserPublishesOnlyToTheGroupsOwnTopics(t *testing.T) {
	const milan = "tags.site = 'milan'"
	var all []*Stored
	for _, r := range []Rule{
		{Subject: Subject{User: "ana"}, Publish: []string{"cmnd/#", "app/#"}},
		{Subject: Subject{Device: "in-bridge/m"}, Subscribe: []string{"zigbee/#"}},
		{Subject: Subject{Device: "out"}, Subscribe: []string{"cmnd/in-watched/#", "zigbee/shared", "own/{id}"}, Publish: []string{"stat/in/+/state"}},
		{Subject: Subject{Devices: "tags.kind = 'lamp'"}, Subscribe: []string{"lights/{id}/#", "cmnd/in-all/#", "own/{id}"}},
		{Subject: Subject{Devices: milan}, Subscribe: []string{"milan/#"}},
	} {
		all = append(all, &Stored{ID: "r", Rule: r})
	}
	p := NewPolicy(all, nil, nil)
	client := func(role users.Role) *Client {
		return &Client{User: users.User{Name: "ana", Role: role, Devices: milan}, InGroup: func(id string) bool { return strings.HasPrefix(id, "in") }}
	}
	for topic, want := range map[string]bool{
		"cmnd/in/POWER": true, "cmnd/in": true, "in/rpc": true, "zigbee/lamp/set": true, "lights/in/set": true, "milan/reset": true, "own/in": true,
		"cmnd/out/POWER": false, "out/in": false, "cmnd": false, "app/x": false, "lights/out/set": false, "$SYS/in": false,
		"zigbee/shared": false, "cmnd/in-watched/POWER": false, "cmnd/in-all/POWER": false, "stat/in/x/state": false,
	} {
		operator := client(users.Operator)
		if got := p.Access(operator).Allows(Publish, topic); got != want || p.Explain(operator, Publish, topic).Allowed != want {
			t.Errorf("an operator may publish to %s: %v, want %v", topic, got, want)
		}
		if got := p.Access(client(users.Viewer)).Allows(Publish, topic); got != (want && strings.HasPrefix(topic, "cmnd")) {
			t.Errorf("a viewer with a rule may publish to %s: %v", topic, got)
		}
		if operator.InGroup = nil; p.Access(operator).Allows(Publish, topic) {
			t.Errorf("an operator whose group is unknown may publish to %s", topic)
		}
	}
}
