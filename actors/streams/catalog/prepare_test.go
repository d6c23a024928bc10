package catalog

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/device"
)

func TestATopicThatKafkaRefusesIsAnErrorForTheUser(t *testing.T) {
	for answer, want := range map[*kerr.Error]bool{kerr.InvalidTopicException: true, kerr.TopicAuthorizationFailed: true, kerr.RequestTimedOut: false} {
		if err := CreationError("hub_twins", answer); !errors.Is(err, answer) || errors.Is(err, device.ErrArgument) != want {
			t.Errorf("%s: got %v", answer.Message, err)
		}
	}
}
