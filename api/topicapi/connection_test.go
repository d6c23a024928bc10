package topicapi

import (
	"strings"
	"testing"
)

func TestTheConnectionSaysHowOtherAccountsSignIn(t *testing.T) {
	for name, port := range map[string]Port{
		"a node's own log": {Bootstrap: []string{"127.0.0.1:9092"}, Embedded: true, LocalOnly: true},
		"gemello log":      {Bootstrap: []string{"127.0.0.1:9092"}, Embedded: true, LocalOnly: true, Separate: true},
	} {
		c := Connect("totals", port, "", "")
		if notes := strings.Join(c.Notes, "\n"); c.Protocol != "PLAINTEXT" || !strings.Contains(notes, "gemello topic connect totals --user NAME") {
			t.Errorf("%s without a user: %s\n%s", name, c.Protocol, notes)
		}

		c = Connect("totals", port, "ana", "")
		if c.Protocol != "SASL_PLAINTEXT" || !strings.Contains(c.Snippets[0].Code, "sasl.username=ana") {
			t.Errorf("%s with a user: %s\n%s", name, c.Protocol, c.Snippets[0].Code)
		}
	}
}
