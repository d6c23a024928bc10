package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
)

const version = 1

var (
	// ErrDamaged means that a manifest has other bytes than its writer gave it.
	ErrDamaged = errors.New("the manifest is damaged")
	errVersion = errors.New("a newer version of gemello wrote the manifest; upgrade this node")
)

// envelope is the stored form. The checksum finds a changed digit, which would still be valid JSON.
type envelope struct {
	Version  int             `json:"version"`
	Checksum uint32          `json:"crc32"`
	Manifest json.RawMessage `json:"manifest"`
}

func Encode(m *Manifest) ([]byte, error) {
	inner, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	outer, err := json.Marshal(envelope{version, crc32.ChecksumIEEE(inner), inner})
	return append(outer, '\n'), err
}

// Decode reads what [Encode] has written.
func Decode(data []byte) (*Manifest, error) {
	var e envelope
	if err := json.Unmarshal(data, &e); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if e.Version > version {
		return nil, errVersion
	}
	if e.Version != version || crc32.ChecksumIEEE(e.Manifest) != e.Checksum {
		return nil, fmt.Errorf("%w: its checksum is wrong", ErrDamaged)
	}
	var m Manifest
	if err := json.Unmarshal(e.Manifest, &m); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	for _, f := range m.Files {
		// The name must not lead a reader to the files of another source.
		if _, ok := ParseFileName(f.Name); !ok {
			return nil, fmt.Errorf("%w: %.100q is not the name of a history file", ErrDamaged, f.Name)
		}
	}
	return &m, nil
}
