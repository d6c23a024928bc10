package users

import (
	"encoding/json"
	"fmt"
)

// SettingPrefix, followed by a user's name, is the key of the user's [Record] in the settings topic.
const SettingPrefix = "user/"

// The versions of [Record] (docs/internals/formats/users.md).
const (
	RecordFormat = 1
	// LimitedRecordFormat is the version for a user who is limited to devices.
	LimitedRecordFormat = 2
	// TagsRecordFormat is the version for a user with writable tags.
	TagsRecordFormat = 3
	// GroupTopicsRecordFormat is the version for a user with group topics.
	GroupTopicsRecordFormat = 4
)

// RecordFormat returns the version in which the user is stored. A reader accepts no other version for that user.
func (u User) RecordFormat() int {
	switch {
	case len(u.GroupTopics) > 0:
		return GroupTopicsRecordFormat
	case len(u.WritableTags) > 0:
		return TagsRecordFormat
	case u.Limited():
		return LimitedRecordFormat
	}
	return RecordFormat
}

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
	if r.Format < RecordFormat || r.Format > GroupTopicsRecordFormat {
		return a, r, fmt.Errorf("a stored user has format %d, and this version of gemello reads only formats %d to %d; upgrade this process", r.Format, RecordFormat, GroupTopicsRecordFormat)
	}
	if err := json.Unmarshal(r.Account, &a); err != nil {
		return Account{}, r, fmt.Errorf("cannot decode a stored user: %w", err)
	}
	if r.Format != a.RecordFormat() {
		return Account{}, r, fmt.Errorf("the stored user %.70q has format %d, which does not match the user's limits", a.Name, r.Format)
	}
	return a, r, nil
}
