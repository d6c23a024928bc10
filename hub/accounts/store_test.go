package accounts

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/users"
)

func TestTheStoredFormOfAUser(t *testing.T) {
	sealer, err := credential.NewSealer(bytes.Repeat([]byte("k"), 32), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	verifier := users.Verifier{Salt: []byte{1}, Iterations: 4096, StoredKey: []byte{2}, ServerKey: []byte{3}}
	a := users.Account{
		User: users.User{Name: "ana", Role: users.Viewer, Topics: []string{"t*"}}, Created: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC),
		Credentials: users.Credentials{ID: "00ff", Digest: bytes.Repeat([]byte{7}, 32), SHA256: verifier, SHA512: verifier},
	}
	value, err := seal(sealer, a)
	if err != nil {
		t.Fatal(err)
	}
	const v = `{"salt":"AQ==","iterations":4096,"storedKey":"Ag==","serverKey":"Aw=="}`
	want := `{"format":1,"account":{"name":"ana","role":"viewer","topics":["t*"],"created":"2030-01-02T03:04:05Z","id":"00ff","scramSha256":` + v + `,"scramSha512":` + v + `},"seal":"`
	if !bytes.HasPrefix(value, []byte(want)) || !json.Valid(value) {
		t.Errorf("stored as %s", value)
	}
	if got, err := open(sealer, "user/ana", value); err != nil || !reflect.DeepEqual(got, a) {
		t.Errorf("read back as %+v, %v", got, err)
	}
	// Write access to the settings topic is not enough to gain rights.
	if _, err := open(sealer, "user/ana", bytes.Replace(value, []byte(`"viewer"`), []byte(`"admin"`), 1)); err == nil {
		t.Error("a changed role is accepted")
	}
	if _, err := open(sealer, "user/bob", value); err == nil {
		t.Error("a record is accepted under another user's key")
	}
}
