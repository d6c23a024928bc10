package deviceactor

import (
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

func TestAPlannedMoveWaitsForMethods(t *testing.T) {
	var u methodsUnderWay
	now := time.Now()
	if err := u.mayMove(1, now); err != nil {
		t.Errorf("without methods: %v", err)
	}
	answered := false
	c := &methodCall{reply: func(methodEnd) { answered = true }}
	u.begin(1, c)
	if err := u.mayMove(1, now); !errors.Is(err, device.ErrBusy) {
		t.Errorf("during a method: %v", err)
	}
	if err := u.mayMove(2, now); err != nil {
		t.Errorf("another partition: %v", err)
	}
	if err := u.mayMove(1, now.Add(awaitMethods)); err != nil {
		t.Errorf("after a while: %v", err)
	}
	c.reply(methodEnd{})
	if err := u.mayMove(1, now); err != nil || !answered {
		t.Errorf("after the method: %v, answered %v", err, answered)
	}
}
