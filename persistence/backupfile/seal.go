package backupfile

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
)

// Errors of Reader.Verify.
var (
	// ErrForeign: the backup was not written under the key, or changed since.
	ErrForeign = errors.New("the backup was created with a different hub key, or it has been modified")
	// ErrUnsealed: the backup is of the first version, which anybody can change.
	ErrUnsealed = errors.New("the backup has an older, unsigned format, so it cannot be checked for modifications")
)

// seal returns the HMAC of the end's counts and checksum. The hub's key serves
// other ends as well, so this one has a key made of it.
func seal(hubKey, sums []byte) []byte {
	own := hmac.New(sha256.New, hubKey)
	own.Write([]byte("gemello backup seal"))
	mac := hmac.New(sha256.New, own.Sum(nil))
	mac.Write(sums)
	return mac.Sum(nil)
}

// Verify reports whether a holder of the hub's key wrote all that was read. It is
// to be called after the last entry. Errors: ErrForeign, ErrUnsealed.
func (r *Reader) Verify(hubKey []byte) error {
	sumsBytes := len(r.end) - sha256.Size // the counts and the checksum
	switch {
	case !r.sealed:
		return ErrUnsealed
	case r.end == nil || !hmac.Equal(r.end[sumsBytes:], seal(hubKey, r.end[:sumsBytes])):
		return ErrForeign
	}
	return nil
}
