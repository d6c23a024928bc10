package catalog

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/device"
)

func TestATopicThatKafkaRefusesIsAnErrorForTheUser(t *testing.T) {
	for _, c := range []struct {
		answer  *kerr.Error
		forUser bool
	}{
		{answer: kerr.InvalidTopicException, forUser: true},
		{answer: kerr.TopicAuthorizationFailed, forUser: true},
		{answer: kerr.RequestTimedOut},
	} {
		err := CreationError("hub_twins", c.answer)
		if !errors.Is(err, c.answer) || errors.Is(err, device.ErrArgument) != c.forUser {
			t.Errorf("%s: got %v", c.answer.Message, err)
		}
	}
}
