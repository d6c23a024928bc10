package deviceactor

import (
	"encoding/hex"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// Nodes of different releases exchange these messages. The golden file has one message per line, in
// hexadecimal. A new field may change a line; a renamed field or type must not.
func TestMessagesKeepTheirBytes(t *testing.T) {
	types := append(Messages(), wire.Of[deviceInfo]("info"), wire.Of[connectedDevices]("connected"))
	for _, q := range Requests() {
		types = append(types, q.Type)
	}
	codec, err := wire.New(nil, types...)
	if err != nil {
		t.Fatal(err)
	}

	// The codec also writes empty fields, so only pointers and slices need values to show their shape.
	messages := []any{
		&attach{}, &attachReply{}, &detach{At: time.Unix(1_800_000_000, 0).UTC(), Expiry: new(uint32(60))},
		&recorded{}, &featureChange{}, &subscriptionsChanged{}, &subscriptionsUnknown{}, &reply{Err: &wire.Error{}},
		&invoke{}, &invoked{}, &callable{}, &callableReply{}, &methodAnswer{}, &undelivered{},
		&commandSettled{}, &commandsReceived{Commands: []device.Delivery{{}}},
		&closeSession{}, &desiredChanged{}, &identityChanged{}, &recordAgain{}, &resumeAgain{},
		&methodRequest{}, &ingest.TopicRequest{}, &ingest.Command{},
		&ToActor{}, &ToSession{}, &Announcement{Sessions: []sessionAt{{}}},
		getDeviceInfo{}, deviceInfo{Persistent: &device.PersistentSession{}},
		getConnected{Refs: []device.Ref{{}}}, connectedDevices{Devices: []connectedDevice{{}}},
	}
	golden, err := os.ReadFile("testdata/messages.golden")
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Fields(string(golden))
	if len(messages) != len(types) || len(want) != len(types) {
		t.Fatalf("%d types have %d examples and %d golden lines", len(types), len(messages), len(want))
	}

	for i, m := range messages {
		b, err := codec.Encode(m)
		if got := hex.EncodeToString(b); err != nil || got != want[i] {
			t.Errorf("%T is encoded as %s (error %v), want %s", m, got, err, want[i])
		}
	}
}
