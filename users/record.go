package users

import (
	"encoding/json"
	"fmt"
)

// SettingPrefix, followed by a user's name, is the key of the user's [Record] in the settings topic.
const SettingPrefix = "user/"

// RecordFormat is the version of [Record] (docs/internals/formats/users.md).
const RecordFormat = 1

// Record is the stored form of an account.
//
// The account is not encrypted, because the process gemello log checks SCRAM logins and does not
// have the hub key. The verifiers do not reveal the secret. Nodes trust an account only if Seal
// matches it, so write access to the settings topic is not enough to create a user of the admin API.
type Record struct {
	Format  int             `json:"format"`
	Account json.RawMessage `json:"account"` // an Account without its Digest
	// Seal is the account's Digest and the SHA-256 hash of Account, sealed with the hub key.
	Seal []byte `json:"seal"`
}

// ParseRecord decodes a stored account. It does not check the seal, and the account has no Digest.
func ParseRecord(value []byte) (a Account, r Record, err error) {
	if err := json.Unmarshal(value, &r); err != nil {
		return a, r, fmt.Errorf("cannot decode a stored user: %w", err)
	}
	if r.Format != RecordFormat {
		return a, r, fmt.Errorf("a stored user has format %d, and this version of gemello reads only format %d; upgrade this process", r.Format, RecordFormat)
	}
	if err := json.Unmarshal(r.Account, &a); err != nil {
		return Account{}, r, fmt.Errorf("cannot decode a stored user: %w", err)
	}
	return a, r, nil
}
