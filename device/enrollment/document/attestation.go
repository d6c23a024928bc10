package document

import (
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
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
	switch keys, x509, tpm := a.SymmetricKey != nil, a.X509 != nil, a.TPM != nil; {
	case a.Type != "":
		return oneOf("attestation.type", a.Type, enrollment.SymmetricKey, enrollment.X509, enrollment.TPM)
	case keys && !x509 && !tpm:
		return enrollment.SymmetricKey, nil
	case x509 && !keys && !tpm:
		return enrollment.X509, nil
	case tpm && !keys && !x509:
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
		x = &X509{}
	}
	owner, member, pair := "an individual enrollment", "clientCertificates", x.Client
	if e.Group {
		owner, member, pair = "an enrollment group", "signingCertificates", x.Signing
	}
	if pair != nil {
		if e.PrimaryCertificate, err = toCertificate(pair.Primary); err != nil {
			return fmt.Errorf("%s.primary: %w", member, err)
		}
		if e.SecondaryCertificate, err = toCertificate(pair.Secondary); err != nil {
			return fmt.Errorf("%s.secondary: %w", member, err)
		}
	}
	if e.PrimaryCertificate == nil {
		// The Azure CLI can remove the primary certificate, but the SDKs cannot read an enrollment without it.
		e.PrimaryCertificate, e.SecondaryCertificate = e.SecondaryCertificate, nil
	}
	if e.PrimaryCertificate == nil {
		return fmt.Errorf("%w: %s with X.509 attestation requires a certificate in attestation.x509.%s.primary", device.ErrNull, owner, member)
	}
	return nil
}

func setTPM(e *enrollment.Enrollment, t *TPM) (err error) {
	switch {
	case e.Group:
		return fmt.Errorf("%w: an enrollment group cannot use TPM attestation; create an individual enrollment for each device", device.ErrArgument)
	case t == nil || strings.TrimSpace(t.EndorsementKey) == "":
		return fmt.Errorf("%w: TPM attestation requires attestation.tpm.endorsementKey", device.ErrNull)
	}
	if e.EndorsementKey, err = decodeBase64(t.EndorsementKey); err != nil {
		return fmt.Errorf("%w: endorsementKey must be base64", device.ErrArgument)
	}
	if strings.TrimSpace(t.StorageRootKey) != "" {
		if e.StorageRootKey, err = decodeBase64(t.StorageRootKey); err != nil {
			return fmt.Errorf("%w: storageRootKey must be base64", device.ErrArgument)
		}
	}
	return nil
}
