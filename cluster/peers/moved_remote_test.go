package peers

import (
	"testing"

	"github.com/gemello/gemello/internal/sockets"
)

func TestTheLibraryStillHasItsHandlerField(t *testing.T) {
	if err := checkHandlerField(); err != nil {
		t.Fatal(err)
	}
}

func TestMembersTalkOnAGivenNetwork(t *testing.T) {
	t.Parallel()
	given := func(o *Options) { o.Network, o.Dial = sockets.OrMachine(nil), nil }
	a := start(t, "a", given)
	b := start(t, "b", given, a)
	if _, moved := a.pipe.remote.(*movedRemote); !moved {
		t.Fatalf("the links are served by a %T", a.pipe.remote)
	}

	awaitLinks(t, a, b)
	a.mustAsk(b, "hello")
	b.mustAsk(a, "hello")
}
