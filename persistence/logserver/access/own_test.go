package access

import (
	"strings"
	"testing"
)

func TestAUsersNameCoversNoNeighbour(t *testing.T) {
	var list []Rule
	for user, text := range map[string]string{"a": "write:orders.", "ana": "admin:bills.", "gem": "write:orders.", "plant": "write:plant.b.", "reader": "read:orders."} {
		g, err := ParseGrant(text)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, g.Rules(user)...)
	}
	list = append(list, Rule{Principal: "*", Resource: group, Prefix: true, Name: "gem-closed", Operation: opRead, Deny: true})
	r := rules(t, list...)
	topics := map[string]bool{"gemello.device-log": true, "plant.b.device-log": true, "gemini": true}
	n := Neighbours{Users: []string{"a", "ana", "gem", "plant", "reader", "orders.x"}, HubTopic: ".device-log", Exists: func(name string) bool { return topics[name] }}
	questions := []struct {
		user string
		question
	}{
		{"a", question{"own", opWrite, txnID, "a-1", true}},
		{"a", question{"own group", opRead, group, "a", true}},
		{"a", question{"a longer user's", opWrite, txnID, "ana-1", false}},
		{"a", question{"a longer user's group", opRead, group, "ana", false}},
		{"ana", question{"own of the longer", opDelete, group, "ana-1", true}},
		{"ana", question{"a shorter user's", opWrite, txnID, "a-1", false}},
		{"a", question{"granted by its prefix", opWrite, txnID, "orders.x", true}},
		{"gem", question{"hub's transactional id", opWrite, txnID, "gemello.d.0", false}},
		{"gem", question{"hub's group", opRead, group, "gemello", false}},
		{"gem", question{"hub's groups", opRead, group, "gemello.webhook.x", false}},
		{"gem", question{"begins like the hub", opRead, group, "gemello-lag", true}},
		{"gem", question{"no hub", opWrite, txnID, "gemini.d.0", true}},
		{"gem", question{"denied", opRead, group, "gem-closed", false}},
		{"gem", question{"another's", opRead, group, "x", false}},
		{"gem", question{"as long as names get", opRead, group, "gem" + strings.Repeat(".", 30000), true}},
		{"plant", question{"hub whose topics it may write", opWrite, txnID, "plant.b.d.0", true}},
		{"reader", question{"write with a right to read", opWrite, txnID, "reader-1", false}},
		{"nobody", question{"unknown", opRead, group, "nobody", false}},
	}
	for _, q := range questions {
		p := Principal{Name: q.user}
		if got := r.Allowed(p, q.op, q.resource, q.on) || r.Owns(p, q.op, q.resource, q.on, n); got != q.want {
			t.Errorf("%s, %s: %v on %.40q: %v", q.user, q.name, q.op, q.on, got)
		}
	}
	// A hub that comes while the log runs counts from then on.
	topics["gemini.device-log"] = true
	if r.Owns(Principal{Name: "gem"}, opWrite, txnID, "gemini.d.0", n) {
		t.Error("the hub that came is not heeded")
	}
}
