package streams

import (
	"context"
	"errors"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

func TestATopicThatKafkaRefusesIsAnErrorForTheUser(t *testing.T) {
	refusal := storage.ValidTopicName("..") // Kafka's INVALID_TOPIC_EXCEPTION
	for answer, want := range map[error]bool{refusal: true, context.DeadlineExceeded: false} {
		if err := creationError("hub_twins", answer); !errors.Is(err, answer) || errors.Is(err, device.ErrArgument) != want {
			t.Errorf("%v: got %v", answer, err)
		}
	}
}
