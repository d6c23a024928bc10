package signin

import (
	"strings"
	"testing"

	"github.com/xdg-go/scram"
)

// signIn lets a client of ours talk to a server that knows the password of hub.
func signIn(t *testing.T, client SASL, change func(string) string) error {
	t.Helper()
	hash := scram.SHA256
	if client.Mechanism == "SCRAM-SHA-512" {
		hash = scram.SHA512
	}
	known, err := hash.NewClientUnprepped("hub", "a=b,c", "")
	if err != nil {
		t.Fatal(err)
	}
	stored, err := known.GetStoredCredentialsWithError(scram.KeyFactors{Salt: "salt", Iters: 4096})
	if err != nil {
		t.Fatal(err)
	}
	server, err := hash.NewServer(func(string) (scram.StoredCredentials, error) { return stored, nil })
	if err != nil {
		t.Fatal(err)
	}
	m, err := NewMechanism(client)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time with the key that was kept
		session, message, err := m.Authenticate(t.Context(), "log")
		if err != nil {
			return err
		}
		there := server.NewConversation()
		for done := false; !done; {
			answer, err := there.Step(string(message))
			if answer == "" {
				return err
			}
			if done, message, err = session.Challenge([]byte(change(answer))); err != nil {
				return err
			}
		}
		if !there.Valid() {
			t.Error("the server has not let the client in")
		}
	}
	return nil
}

func TestSigningInWithSCRAM(t *testing.T) {
	same := func(s string) string { return s }
	for _, mechanism := range []string{"SCRAM-SHA-256", "scram-sha-512"} {
		if err := signIn(t, SASL{Mechanism: strings.ToUpper(mechanism), User: "hub", Password: "a=b,c"}, same); err != nil {
			t.Errorf("%s: %v", mechanism, err)
		}
	}
	right := SASL{Mechanism: "SCRAM-SHA-256", User: "hub", Password: "a=b,c"}
	if err := signIn(t, SASL{Mechanism: "SCRAM-SHA-256", User: "hub", Password: "guess"}, same); err == nil {
		t.Error("a wrong password was taken")
	}
	if err := signIn(t, right, func(s string) string { return strings.Replace(s, "i=4096", "i=2147483647", 1) }); err == nil || !strings.Contains(err.Error(), "2147483647 SCRAM iterations") {
		t.Errorf("a server that asks for too much: %v", err)
	}
	if err := signIn(t, right, func(s string) string { return strings.Replace(s, "v=", "v=AAAA", 1) }); err == nil {
		t.Error("a server that doesn't know the password was taken")
	}
}
