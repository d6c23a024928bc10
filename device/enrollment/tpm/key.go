package tpm

import (
	"bytes"
	"crypto"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/google/go-tpm/tpm2"
)

// MaxKeyBytes limits the size of a public key. An RSA key of 4096 bits has about 600 bytes.
const MaxKeyBytes = 1024

// ErrKey is wrapped by every error about a public key that cannot be used.
var ErrKey = errors.New("unusable TPM key")

// storageKey is a public key that has passed the checks of CheckKey.
type storageKey struct {
	area   *tpm2.TPMTPublic
	public interface{ Equal(crypto.PublicKey) bool }
	sealer tpm2.LabeledEncapsulationKey
}

// CheckKey checks that public is an endorsement key or a storage root key for which Wrap can seal a
// secret: RSA with 2048, 3072 or 4096 bits, or ECC on a NIST curve. The error wraps ErrKey.
func CheckKey(public []byte) error {
	_, err := parseKey(public)
	return err
}

// SameKey reports whether a and b are usable keys with the same private half. Their attributes and
// policies may differ.
func SameKey(a, b []byte) bool {
	first, err := parseKey(a)
	if err != nil {
		return false
	}
	second, err := parseKey(b)
	return err == nil && first.public.Equal(second.public)
}

func parseKey(public []byte) (*storageKey, error) {
	area, err := decodePublic(public)
	if err == nil {
		err = checkArea(area)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	key := &storageKey{area: area}
	if area.Type == tpm2.TPMAlgRSA {
		err = key.readRSA()
	} else {
		err = key.readECC()
	}
	if err == nil {
		key.sealer, err = tpm2.ImportEncapsulationKey(area)
	}
	if err == nil {
		err = checkCipher(key.sealer.SymmetricParameters())
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return key, nil
}

func decodePublic(public []byte) (*tpm2.TPMTPublic, error) {
	const form = "it must be a TPM2B_PUBLIC structure, as tpm2_readpublic -o writes it"
	switch {
	case len(public) == 0:
		return nil, errors.New("the TPM key is empty")
	case len(public) > MaxKeyBytes:
		return nil, fmt.Errorf("the TPM key has %d bytes, and the limit is %d; %s", len(public), MaxKeyBytes, form)
	case len(public) < 4 || int(binary.BigEndian.Uint16(public)) != len(public)-2:
		return nil, errors.New("the key does not begin with its length; " + form)
	}
	body := public[2:]
	if kind := tpm2.TPMAlgID(binary.BigEndian.Uint16(body)); kind != tpm2.TPMAlgRSA && kind != tpm2.TPMAlgECC {
		return nil, fmt.Errorf("the TPM key has the type %#04x; it must be an RSA or ECC key", uint16(kind))
	}
	// The decoder ignores bytes at the end. They would give the key another name than it has in the TPM.
	area, err := tpm2.Unmarshal[tpm2.TPMTPublic](body)
	if err != nil || !bytes.Equal(tpm2.Marshal(area), body) {
		return nil, errors.New("the key is malformed; " + form)
	}
	return area, nil
}

func checkArea(area *tpm2.TPMTPublic) error {
	switch area.NameAlg {
	case tpm2.TPMAlgSHA256, tpm2.TPMAlgSHA384, tpm2.TPMAlgSHA512:
	default:
		return fmt.Errorf("the TPM key has the name algorithm %#04x; it must be SHA-256, SHA-384 or SHA-512", uint16(area.NameAlg))
	}
	// A TPM refuses to load a key with these attributes from outside. Without them, software on the
	// device could offer a storage root key of its own and read the secret.
	a := area.ObjectAttributes
	if !a.Restricted || !a.Decrypt || a.SignEncrypt || !a.FixedTPM || !a.FixedParent {
		return errors.New("the TPM key is neither an endorsement key nor a storage root key: it must have the attributes 'restricted', 'decrypt', 'fixedTPM' and 'fixedParent', and must not have 'sign'")
	}
	return nil
}

func (k *storageKey) readRSA() error {
	parameters, err := k.area.Parameters.RSADetail()
	if err != nil {
		return err
	}
	modulus, err := k.area.Unique.RSA()
	if err != nil {
		return err
	}
	public, err := tpm2.RSAPub(parameters, modulus)
	if err != nil {
		return err
	}
	switch bits := int(parameters.KeyBits); {
	case bits != 2048 && bits != 3072 && bits != 4096:
		return fmt.Errorf("the RSA key has %d bits; it must have 2048, 3072 or 4096", bits)
	// Some TPMs make moduli that are a few bits short.
	case len(modulus.Buffer) != bits/8 || modulus.Buffer[0] == 0 || public.N.Bit(0) == 0:
		return fmt.Errorf("the TPM key's modulus is not valid for an RSA key with %d bits", bits)
	case public.E != 65537:
		return fmt.Errorf("the RSA key has the exponent %d; it must be 65537", parameters.Exponent)
	case parameters.Scheme.Scheme != tpm2.TPMAlgNull:
		return errors.New("the TPM's RSA key specifies a signing or encryption scheme, which no endorsement key or storage root key may have")
	}
	k.public = public
	return nil
}

func (k *storageKey) readECC() error {
	parameters, err := k.area.Parameters.ECCDetail()
	if err != nil {
		return err
	}
	point, err := k.area.Unique.ECC()
	if err != nil {
		return err
	}
	switch parameters.CurveID {
	case tpm2.TPMECCNistP256, tpm2.TPMECCNistP384, tpm2.TPMECCNistP521:
	default:
		return fmt.Errorf("the ECC key is on the curve %#04x; it must be on NIST P-256, P-384 or P-521", uint16(parameters.CurveID))
	}
	public, err := tpm2.ECDHPub(parameters, point)
	if err != nil {
		return errors.New("the ECC key is not a point on its curve")
	}
	k.public = public
	return nil
}

func checkCipher(c *tpm2.TPMTSymDefObject) error {
	if c.Algorithm == tpm2.TPMAlgAES {
		bits, bitsErr := c.KeyBits.AES()
		mode, modeErr := c.Mode.AES()
		if bitsErr == nil && modeErr == nil && *mode == tpm2.TPMAlgCFB && (*bits == 128 || *bits == 192 || *bits == 256) {
			return nil
		}
	}
	return errors.New("the TPM key's symmetric algorithm, which protects its child keys, must be AES in CFB mode")
}
