package logserver

import (
	"encoding/binary"
	"io"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/persistence/logserver/access"
)

// oldHandshake begins a login as clients did before Kafka 1.0.
func oldHandshake(w *wire, mechanism string) {
	w.t.Helper()
	req := kmsg.NewPtrSASLHandshakeRequest()
	req.Mechanism = mechanism
	if resp := ask[*kmsg.SASLHandshakeResponse](w, req, 0); resp.ErrorCode != 0 {
		w.t.Fatalf("handshake of version 0: %v", kerr.ErrorForCode(resp.ErrorCode))
	}
}

func (w *wire) writeBare(message []byte) {
	w.t.Helper()
	w.write(append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...))
}

func (w *wire) readBare() []byte {
	w.t.Helper()
	var size [4]byte
	if _, err := io.ReadFull(w.nc, size[:]); err != nil {
		w.t.Fatal(err)
	}
	message := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(w.nc, message); err != nil {
		w.t.Fatal(err)
	}
	return message
}

func TestMessagesAfterTheOldestHandshakeComeBare(t *testing.T) {
	s := start(t, Options{Users: []User{{"ana", "first"}}})
	for name, m := range map[string]sasl.Mechanism{
		access.ScramSHA256: as256("ana", "first"),
		access.ScramSHA512: scram.Auth{User: "ana", Pass: "first"}.AsSha512Mechanism(),
	} {
		w := dial(t, s)
		oldHandshake(w, name)
		session, message, err := m.Authenticate(bounded(t), "localhost")
		if err != nil {
			t.Fatal(err)
		}
		for done := false; !done; {
			w.writeBare(message)
			if done, message, err = session.Challenge(w.readBare()); err != nil {
				t.Fatal(err)
			}
		}
		topicsShown(w) // what follows are requests again
		w.nc.Close()
	}
}

func TestBareMessagesThatAreRefusedEndTheConnection(t *testing.T) {
	s := start(t, Options{Users: []User{{"ana", "first"}}})
	wrong, first, err := as256("ana", "guess").Authenticate(bounded(t), "localhost")
	if err != nil {
		t.Fatal(err)
	}
	w := dial(t, s)
	oldHandshake(w, access.ScramSHA256)
	w.writeBare(first)
	_, proof, err := wrong.Challenge(w.readBare())
	if err != nil {
		t.Fatal(err)
	}
	w.writeBare(proof)
	if n := w.ended(); n != 0 {
		t.Errorf("a wrong password was answered with %d bytes", n)
	}
	for name, b := range map[string][]byte{
		"no message of SCRAM": {0, 0, 0, 3, 'a', 'b', 'c'},
		"empty":               {0, 0, 0, 0},
		"too large":           {0x7f, 0xff, 0xff, 0xff},
		"a negative size":     {0xff, 0xff, 0xff, 0xff},
	} {
		w := dial(t, s)
		oldHandshake(w, access.ScramSHA256)
		w.write(b)
		if n := w.ended(); n != 0 {
			t.Errorf("%s: answered with %d bytes", name, n)
		}
	}
}
