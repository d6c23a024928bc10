package pubsub

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/pubsub/supervisor"
)

func TestHealthNamesClientsOnlyInItsDetail(t *testing.T) {
	if c := health(nil, nil, "camera"); c.State != api.Available || c.Detail != "camera" || c.Cause != "" {
		t.Errorf("with a busy log: %+v", c)
	}
	c := health(nil, &supervisor.Loss{Session: "valve"}, "camera")
	if c.State != api.Degraded || c.Detail != c.Cause+" of valve; camera" {
		t.Errorf("after a loss: %+v", c)
	}
	c = health(&supervisor.Problem{Running: true, Err: errors.New("down")}, nil, "")
	if !strings.HasPrefix(c.Impact, "no message passes while the log is unreachable") {
		t.Errorf("without the log: %+v", c)
	}
}
