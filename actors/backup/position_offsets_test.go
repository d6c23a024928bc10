package backup

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestABackupWarnsOfASourceThatItMayNotDescribe(t *testing.T) {
	_, server := logtest.Start(t, logtest.Options{
		Users:  []logserver.User{{Name: "node", Password: "secret"}},
		Grants: map[string][]access.Grant{"node": {{May: access.Read, Prefix: "open"}}},
	})
	log, err := eventlog.Open(t.Context(), eventlog.Options{
		Seeds: []string{server.Addr()}, SASL: signin.SASL{Mechanism: "SCRAM-SHA-256", User: "node", Password: "secret"},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	survey := positionSurvey{taker: &taker{Options: Options{Log: log}}}
	for topic, warns := range map[string]bool{"closed": true, "open-but-missing": false} {
		var at position
		err := survey.place(t.Context(), &runAt{}, topic, &at)
		said := strings.Join(at.warnings("p", true), "\n")
		if err != nil || strings.Contains(said, "may repeat its rows") != warns {
			t.Errorf("for topic %s, the warnings are %q, and the error is %v", topic, said, err)
		}
	}
}
