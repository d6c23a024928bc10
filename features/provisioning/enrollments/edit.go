package enrollments

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
)

// webhookAPIVersion is the version of the requests that a new allocation webhook asks for.
const webhookAPIVersion = "2021-10-01"

// Edit holds changes to an enrollment. A field with its zero value changes nothing. An edit has
// credentials of at most one kind: keys, certificates or an endorsement key.
type Edit struct {
	PrimaryKey, SecondaryKey          string
	Certificate, SecondaryCertificate *x509.Certificate
	RemoveSecondaryCertificate        bool
	EndorsementKey                    []byte

	DeviceID                      *string
	Tags, Desired                 json.RawMessage
	Edge, Disabled, AdoptExisting *bool
	Reprovision                   enrollment.Reprovision

	IssueCertificates   *bool
	CertificateValidity string

	Allocation enrollment.Allocation
	Hubs       *[]string
	Webhook    string // also selects custom allocation
}

// apply makes the changes in o, which has only its ID if the enrollment is new.
func (e *Edit) apply(k Kind, o object) error {
	if err := e.applyAttestation(k, o); err != nil {
		return err
	}
	if e.DeviceID != nil {
		o["deviceId"] = *e.DeviceID
	}
	if e.Tags != nil {
		o.child("initialTwin")["tags"] = e.Tags
	}
	if e.Desired != nil {
		o.child("initialTwin").child("properties")["desired"] = e.Desired
	}
	if e.Edge != nil {
		o.child("capabilities")["iotEdge"] = *e.Edge
	}
	if e.Disabled != nil {
		if o["provisioningStatus"] = "enabled"; *e.Disabled {
			o["provisioningStatus"] = "disabled"
		}
	}
	if e.AdoptExisting != nil {
		o["adoptExisting"] = *e.AdoptExisting
	}
	if e.IssueCertificates != nil {
		o["issueCertificates"] = *e.IssueCertificates
	}
	if e.CertificateValidity != "" {
		if o["certificateValidity"] = e.CertificateValidity; o["issueCertificates"] != true {
			return fmt.Errorf("--valid applies only to an %s that issues certificates; add --issue-certificates", k.Noun)
		}
	}
	if e.Reprovision != "" {
		o["reprovisionPolicy"] = document.FromReprovision(e.Reprovision)
	}
	if e.Hubs != nil {
		o.setHubs(*e.Hubs)
	}
	if e.Allocation != "" {
		if o["allocationPolicy"] = e.Allocation; e.Allocation != enrollment.Custom {
			delete(o, "customAllocationDefinition")
		}
	}
	if e.Webhook != "" {
		o["allocationPolicy"] = enrollment.Custom
		webhook := o.child("customAllocationDefinition")
		if webhook["webhookUrl"] = e.Webhook; webhook["apiVersion"] == nil {
			webhook["apiVersion"] = webhookAPIVersion
		}
	}
	if e.Allocation == enrollment.Custom && o["customAllocationDefinition"] == nil {
		return errors.New("--allocation custom requires --webhook URL")
	}
	return nil
}

// setHubs replaces both members that name hubs.
func (o object) setHubs(hubs []string) {
	o["iotHubs"] = hubs
	delete(o, "iotHubHostName")
}

// applyAttestation changes the credentials. Only a primary credential can change the kind of
// attestation, because that change locks out the devices that use the previous kind.
func (e *Edit) applyAttestation(k Kind, o object) error {
	a := o.child("attestation")
	was, _ := a["type"].(string)
	var kind enrollment.Attestation
	var primary string // the flag that is missing for a change to kind
	switch {
	case e.EndorsementKey != nil:
		kind = enrollment.TPM
	case e.Certificate != nil:
		kind = enrollment.X509
	case e.SecondaryCertificate != nil:
		kind, primary = enrollment.X509, "--certificate"
	case e.PrimaryKey != "", was == "":
		kind = enrollment.SymmetricKey
	case e.SecondaryKey != "":
		kind, primary = enrollment.SymmetricKey, "--primary-key"
	case e.RemoveSecondaryCertificate && was == string(enrollment.X509):
		kind = enrollment.X509
	default:
		return nil
	}
	if was != string(kind) {
		if primary != "" {
			return fmt.Errorf("a secondary key or certificate alone cannot change the attestation type to %s; add %s", kind, primary)
		}
		clear(a)
		a["type"] = kind
	}
	switch kind {
	case enrollment.TPM:
		a["tpm"] = object{"endorsementKey": e.EndorsementKey}
	case enrollment.X509:
		pair := a.child("x509").child(k.certificates)
		if e.Certificate != nil {
			pair["primary"] = object{"certificate": e.Certificate.Raw}
		}
		if e.SecondaryCertificate != nil {
			pair["secondary"] = object{"certificate": e.SecondaryCertificate.Raw}
		} else if e.RemoveSecondaryCertificate {
			delete(pair, "secondary")
		}
	default:
		keys := a.child("symmetricKey")
		if e.PrimaryKey != "" {
			keys["primaryKey"] = e.PrimaryKey
		}
		if e.SecondaryKey != "" {
			keys["secondaryKey"] = e.SecondaryKey
		}
	}
	return nil
}
