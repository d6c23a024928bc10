package users

import (
	"crypto/sha256"
	"slices"
	"strings"
)

// Directory is an immutable set of accounts. A nil Directory is empty.
type Directory struct {
	accounts []Account      // sorted by name
	byDigest map[string]int // index in accounts
}

// NewDirectory returns a directory of accounts, whose names must be different.
func NewDirectory(accounts []Account) *Directory {
	d := &Directory{accounts: slices.Clone(accounts), byDigest: make(map[string]int, len(accounts))}
	slices.SortFunc(d.accounts, func(a, b Account) int { return strings.Compare(a.Name, b.Name) })
	for i := range d.accounts {
		d.byDigest[string(d.accounts[i].Digest)] = i
	}
	return d
}

// All returns the accounts, sorted by name. The caller must not change them.
func (d *Directory) All() []Account {
	if d == nil {
		return nil
	}
	return d.accounts
}

// Find returns the account of a user.
func (d *Directory) Find(name string) (Account, bool) {
	i, ok := slices.BinarySearchFunc(d.All(), name, func(a Account, name string) int { return strings.Compare(a.Name, name) })
	if !ok {
		return Account{}, false
	}
	return d.accounts[i], true
}

// BySecret returns the account that has a secret. The time of the lookup depends only on the
// secret's hash, which reveals nothing about other secrets.
func (d *Directory) BySecret(secret string) (Account, bool) {
	if d == nil {
		return Account{}, false
	}
	digest := sha256.Sum256([]byte(secret))
	i, ok := d.byDigest[string(digest[:])]
	if !ok {
		return Account{}, false
	}
	return d.accounts[i], true
}
