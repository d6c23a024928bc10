package inputs

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/ingest"
)

func TestNoSpellingOfTheSenderComesFromTheMessage(t *testing.T) {
	in, err := inputOf(&forward.Message{Device: "child", Bag: "%24.cmid=x&%24.CMID=x&%24.CDID=x&IoTHub-connection-module-id=x&a=1"}, "orders")
	if want := []ingest.Property{{Key: "a", Value: "1"}, {Key: "$.cdid", Value: "child"}}; err != nil || !slices.Equal(in.Properties, want) {
		t.Errorf("the module gets %v (%v)", in.Properties, err)
	}
}
