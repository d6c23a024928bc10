package accounts

import (
	"crypto/rand"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/users"
)

// Reseal returns the stored form of a user for a hub whose hub key is lost. The user keeps the rights, and has a secret
// that nobody knows until an admin rotates it. Nothing proves that the old record is genuine.
func Reseal(sealer *credential.Sealer, stored []byte) ([]byte, error) {
	a, _, err := users.ParseRecord(stored)
	if err != nil {
		return nil, err
	}

	_, a.Credentials, err = users.NewSecret(rand.Reader)
	if err != nil {
		return nil, err
	}
	return seal(sealer, a)
}
