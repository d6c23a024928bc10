package eventlog_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestANodeThatALocalLogRefusesLearnsHowToSignIn(t *testing.T) {
	server := logtest.Serve(t, logtest.Options{Users: []logserver.User{{Name: "ana", Password: "first"}}})

	_, err := eventlog.Open(within(t), eventlog.Options{Seeds: []string{server.Addr()}})
	if err == nil || !strings.Contains(err.Error(), "--log.sasl.user gemello-node --log.sasl.password_file DIR") {
		t.Errorf("got %v", err)
	}
}
