package castore

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/features/certificates/authority"
)

// Setting is the key of the setting that has all CAs (docs/internals/formats/device-ca.md).
const Setting = "device-ca"

const storedVersion = 1

type stored struct {
	Version int        `json:"version"`
	CAs     []storedCA `json:"cas"` // the issuing CA, and then the retired ones, the newest first
}

type storedCA struct {
	ID    string   `json:"id"`
	Chain [][]byte `json:"chain"` // DER
	Key   []byte   `json:"key"`   // PKCS #8, sealed
	History
}

// History is what the hub knows about a CA besides its certificate.
type History struct {
	Imported bool      `json:"imported,omitempty"` // from a company's PKI
	Created  time.Time `json:"created"`
	Retired  time.Time `json:"retired,omitzero"` // zero for the issuing CA
	// Until is the latest expiry of a retired CA's certificates that the hub has seen. It only grows.
	Until time.Time `json:"until,omitzero"`
}

func keyContext(id string) string { return Setting + "/" + id }

// decode reads the setting, which is nil while the hub has no CA.
func decode(value []byte) ([]storedCA, error) {
	if value == nil {
		return nil, nil
	}
	var s stored
	if err := json.Unmarshal(value, &s); err != nil {
		return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", Setting, err)
	}
	if s.Version != storedVersion {
		return nil, fmt.Errorf("the stored setting %s has the unknown version %d; upgrade this node", Setting, s.Version)
	}
	return s.CAs, nil
}

func encode(list []storedCA) ([]byte, error) { return json.Marshal(stored{storedVersion, list}) }

func seal(ca *authority.CA, h History, sealer *credential.Sealer) (storedCA, error) {
	s := storedCA{ID: ca.ID(), History: h}
	for _, c := range ca.Chain {
		s.Chain = append(s.Chain, c.Raw)
	}
	key, err := x509.MarshalPKCS8PrivateKey(ca.Key)
	if err != nil {
		return storedCA{}, fmt.Errorf("cannot encode the CA's key: %w", err)
	}
	s.Key, err = sealer.Seal(key, keyContext(s.ID))
	return s, err
}

func (s *storedCA) open(sealer *credential.Sealer) (*authority.CA, error) {
	if len(s.Chain) == 0 {
		return nil, errors.New("the CA has no certificate")
	}
	ca := &authority.CA{}
	for _, der := range s.Chain {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		ca.Chain = append(ca.Chain, c)
	}
	key, err := sealer.Open(s.Key, keyContext(s.ID))
	if err != nil {
		return nil, err
	}
	ca.Key, err = authority.ParseKey(key)
	return ca, err
}
