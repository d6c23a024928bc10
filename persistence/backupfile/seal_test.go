package backupfile

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"testing"
)

// verified reads a backup and returns what its seal says.
func verified(t *testing.T, b, key []byte) error {
	t.Helper()
	r, err := NewReader(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Verify(key); err == nil {
		t.Error("a backup was verified before it was read")
	}
	for err == nil {
		_, err = r.Next()
	}
	if r.end == nil {
		t.Fatal(err)
	}
	return r.Verify(key)
}

// Whoever changes a backup can make its checksums anew, and not its seal.
func TestAChangedBackupIsFoundByItsSeal(t *testing.T) {
	whole := sample(t)
	if err := verified(t, whole, sampleKey()); err != nil {
		t.Error(err)
	}
	if err := verified(t, whole, []byte("another")); !errors.Is(err, ErrForeign) {
		t.Errorf("another key: %v", err)
	}
	if err := verified(t, documented(t, "backup 1"), sampleKey()); !errors.Is(err, ErrUnsealed) {
		t.Errorf("the first version: %v", err)
	}
	// The value 01 02 03 of the state becomes 01 02 04, and all sums are right.
	at := bytes.Index(whole, []byte{1, 2, 3})
	forged := bytes.Clone(whole)
	forged[at+2] = 4
	frame := at - len("d1") - 4 - 4 - 5 // key, its length, partition, head
	binary.BigEndian.PutUint32(forged[at+3:], crc32.Checksum(forged[frame:at+3], castagnoli()))
	end := len(forged) - 4 - sha256.Size - (24 + sha256.Size) - 5
	sum := sha256.Sum256(forged[:end])
	copy(forged[end+5+24:], sum[:])
	binary.BigEndian.PutUint32(forged[len(forged)-4:], crc32.Checksum(forged[end:len(forged)-4], castagnoli()))
	if _, entries, err := readAll(forged); err != nil || entries[0].Value[2] != 4 {
		t.Fatalf("the forgery is none: %+v, %v", entries, err)
	}
	if err := verified(t, forged, sampleKey()); !errors.Is(err, ErrForeign) {
		t.Errorf("a forgery: %v", err)
	}
}
