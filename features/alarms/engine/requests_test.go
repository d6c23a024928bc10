package engine

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

func TestAcknowledgeAllSaysHowFarItHasCome(t *testing.T) {
	e := New(Options{
		Owns:     func() bool { return false },
		AskOwner: func(context.Context, []byte) ([]byte, error) { return json.Marshal(response{Count: 7, More: true}) },
	})
	ctx, cancel := context.WithTimeout(t.Context(), answerMargin)
	defer cancel()
	count, err := e.AcknowledgeAll(ctx, "hot", "ada", "")
	if count != 7 || !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), "only 7 of the alarms") {
		t.Errorf("acknowledged %d alarms, %v", count, err)
	}
}
