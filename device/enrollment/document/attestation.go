package document

import (
	"encoding/base64"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/tpm"
)

// FromAttestation returns the attestation mechanism of an enrollment.
func (c Converter) FromAttestation(e *enrollment.Enrollment, detail Detail) (Attestation, error) {
	a := Attestation{Type: string(e.Attestation)}
	switch e.Attestation {
	case enrollment.SymmetricKey:
		a.SymmetricKey = &Keys{} // the Java SDK requires the member that the type names
		if detail >= WithSecrets {
			keys, err := c.Sealer.OpenEnrollment(e)
			if err != nil {
				return Attestation{}, err
			}
			a.SymmetricKey = &Keys{keys.Primary.Reveal(), keys.Secondary.Reveal()}
		}
	case enrollment.X509:
		pair := &Certificates{fromCertificate(e.PrimaryCertificate, detail == Whole), fromCertificate(e.SecondaryCertificate, detail == Whole)}
		a.X509 = &X509{Client: pair}
		if e.Group {
			a.X509 = &X509{Signing: pair}
		}
	case enrollment.TPM:
		a.TPM = &TPM{base64.StdEncoding.EncodeToString(e.EndorsementKey), base64.StdEncoding.EncodeToString(e.StorageRootKey)}
	}
	return a, nil
}

// kind returns the type of an attestation. Without a type, the only member that is present decides.
func (a *Attestation) kind() (enrollment.Attestation, error) {
	if a.X509 != nil && !blank(a.X509.CAReferences) {
		return "", fmt.Errorf("%w: caReferences is not supported; give the CA's certificate in signingCertificates", device.ErrArgument)
	}
	switch keys, x509, chip := a.SymmetricKey != nil, a.X509 != nil, a.TPM != nil; {
	case a.Type != "":
		return oneOf("attestation.type", a.Type, enrollment.SymmetricKey, enrollment.X509, enrollment.TPM)
	case keys && !x509 && !chip:
		return enrollment.SymmetricKey, nil
	case x509 && !keys && !chip:
		return enrollment.X509, nil
	case chip && !keys && !x509:
		return enrollment.TPM, nil
	}
	return "", fmt.Errorf("%w: attestation.type must be symmetricKey, x509 or tpm", device.ErrNull)
}

func (c Converter) setAttestation(e *enrollment.Enrollment, a *Attestation) (err error) {
	if e.Attestation, err = a.kind(); err != nil {
		return err
	}
	switch e.Attestation {
	case enrollment.X509:
		return setCertificates(e, a.X509)
	case enrollment.TPM:
		return setTPM(e, a.TPM)
	}
	if a.SymmetricKey == nil {
		return nil
	}
	var keys credential.Keys
	if keys.Primary, err = optionalKey("primaryKey", a.SymmetricKey.Primary); err != nil {
		return err
	}
	if keys.Secondary, err = optionalKey("secondaryKey", a.SymmetricKey.Secondary); err != nil {
		return err
	}
	return c.Sealer.SealEnrollment(e, keys)
}

func optionalKey(member, text string) (credential.Key, error) {
	if text == "" {
		return credential.Key{}, nil
	}
	key, err := credential.ParseKey(text)
	if err != nil {
		return key, fmt.Errorf("%w: %s: %w", device.ErrArgument, member, err)
	}
	return key, nil
}

func setCertificates(e *enrollment.Enrollment, x *X509) (err error) {
	if x == nil {
		return nil
	}
	owner, member, pair, other := "an individual enrollment", "clientCertificates", x.Client, x.Signing
	if e.Group {
		owner, member, pair, other = "an enrollment group", "signingCertificates", x.Signing, x.Client
	}
	if other != nil && (other.Primary != nil || other.Secondary != nil) {
		return fmt.Errorf("%w: %s must have its certificates in attestation.x509.%s", device.ErrArgument, owner, member)
	}
	if pair == nil {
		return nil
	}
	if e.PrimaryCertificate, err = toCertificate(pair.Primary); err != nil {
		return fmt.Errorf("%s.primary: %w", member, err)
	}
	if e.SecondaryCertificate, err = toCertificate(pair.Secondary); err != nil {
		return fmt.Errorf("%s.secondary: %w", member, err)
	}
	if e.PrimaryCertificate == nil {
		// The Azure CLI can remove the primary certificate, but the SDKs cannot read an enrollment without it.
		e.PrimaryCertificate, e.SecondaryCertificate = e.SecondaryCertificate, nil
	}
	return nil
}

func setTPM(e *enrollment.Enrollment, t *TPM) (err error) {
	if t == nil {
		return nil
	}
	if e.EndorsementKey, err = tpmKey("endorsementKey", t.EndorsementKey); err == nil {
		e.StorageRootKey, err = tpmKey("storageRootKey", t.StorageRootKey)
	}
	return err
}

// tpmKey decodes a public key of a TPM. Empty text gives nil.
func tpmKey(member, text string) ([]byte, error) {
	key, err := decodeBase64(text)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %s must be base64", device.ErrArgument, member)
	case len(key) == 0:
		return nil, nil
	}
	if err := tpm.CheckKey(key); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", device.ErrArgument, member, err)
	}
	return key, nil
}
