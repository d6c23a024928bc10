package deviceactor

import (
	"reflect"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/mqtttopic"
)

func TestAParkedActorKeepsAllOfItsState(t *testing.T) {
	full := deviceActor{
		current: &attach{Session: "life/7/450", Expiry: 1 << 31, Clean: true, Commands: 3},
		offset:  1 << 40, newest: 5, features: [featureCount]bool{true, true}, filters: new(mqtttopic.Set("a/#")), change: 9,
		commands: commandFlow{true, true, true, true, 4, processStart.Add(time.Minute)},
		session:  sessionState{"generation", 60, "subscriptions", time.Unix(1_800_000_000, 7)},
	}
	for _, want := range []deviceActor{{}, full} {
		state, ok := want.Park()
		var got deviceActor
		got.Wake(state)
		if !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("the actor wakes as %+v, want %+v", got, want)
		}
	}
	for field, value := range reflect.ValueOf(full).Fields() {
		if name := field.Name; value.IsZero() && name != "system" && name != "ref" && name != "methods" {
			t.Errorf("add the field %s to parkedState.actor and to this test", name)
		}
	}
}
