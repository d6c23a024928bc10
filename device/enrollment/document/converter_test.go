package document

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/internal/pki/pkitest"
)

const (
	someKey  = "MDEyMzQ1Njc4OWFiY2RlZg=="
	someSHA1 = "00112233445566778899AABBCCDDEEFF00112233"
	withKeys = `"attestation":{"type":"symmetricKey"}`
)

// someEK is an RSA endorsement key with the default template of the TCG and a made-up modulus.
var someEK = "AToAAQALAAMAsgAgg3GXZ0SEs/gakMyNRqXXJP1S124GUgtk8qHaGzMUaaoABgCAAEMAEAgAAAAAAAEA" +
	base64.StdEncoding.EncodeToString([]byte(strings.Repeat("\xc7", 256)))

func newConverter(t testing.TB) Converter {
	t.Helper()
	sealer, err := credential.NewSealer(make([]byte, credential.HubKeyBytes), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return Converter{sealer, []string{"hub.example.org", "localhost"}}
}

func (c Converter) read(text string) (enrollment.Enrollment, error) {
	var d Enrollment
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		return enrollment.Enrollment{}, errors.Join(device.ErrFormat, err)
	}
	return c.ToEnrollment(&d, d.GroupID != "")
}

func (c Converter) write(t *testing.T, e enrollment.Enrollment, detail Detail) string {
	t.Helper()
	d, err := c.FromEnrollment(&e, detail)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// accepted has objects as Azure's tools write them, with the enrollments that they stand for.
var accepted = map[string]struct {
	text string
	want enrollment.Enrollment
}{
	"Azure CLI with nulls": {
		`{"allocationPolicy":null,"attestation":{"symmetricKey":{"primaryKey":null,"secondaryKey":null},"tpm":null,"type":"symmetricKey","x509":null},
		"capabilities":null,"createdDateTimeUtc":"2024-01-02T03:04:05.123456+00:00","customAllocationDefinition":null,"deviceId":null,"etag":"\"1\"",
		"initialTwin":{"properties":{"desired":{"count":null,"metadata":null,"version":null}},"tags":{"count":null,"metadata":null,"version":null,"site":"a"}},
		"iotHubHostName":null,"iotHubs":null,"optionalDeviceInformation":{"count":null,"metadata":null,"version":null},"credentialPolicyName":null,
		"provisioningStatus":"enabled","registrationId":"Reg-1","registrationState":null,"reprovisionPolicy":null}`,
		enrollment.Enrollment{ID: "Reg-1", Attestation: enrollment.SymmetricKey, Reprovision: enrollment.Migrate, Allocation: enrollment.Hashed,
			Twin: enrollment.Twin{Tags: []byte(`{"site":"a"}`)}},
	},
	"other case and empty text": {
		`{"RegistrationId":"r","DeviceId":"","Attestation":{"Type":"SymmetricKey","SymmetricKey":{"primaryKey":"","secondaryKey":""}},"ProvisioningStatus":"Disabled",
		"iotHubHostName":"","allocationPolicy":"GeoLatency","iotHubs":["LOCALHOST","Other.example.org:8443","other.example.org",""],"capabilities":{"iotEdge":true},
		"reprovisionPolicy":{"updateHubAssignment":true,"migrateDeviceData":false},"initialTwin":{"tags":"","properties":null}}`,
		enrollment.Enrollment{ID: "r", Attestation: enrollment.SymmetricKey, Disabled: true, Edge: true, Reprovision: enrollment.Reset,
			Allocation: enrollment.GeoLatency, Hubs: []string{enrollment.OwnHub, "other.example.org"}},
	},
	"metadata of twins": {
		`{"enrollmentGroupId":"g",` + withKeys + `,"adoptExisting":true,"reprovisionPolicy":{"updateHubAssignment":false},"initialTwin":{
		"tags":{"z":1.50,"count":2,"version":"3","metadata":{"owner":"me"},"$metadata":{"$lastUpdated":"2017-09-21T02:07:44.238Z"},"$version":4},
		"properties":{"desired":{"a":{"b":null,"c":1},"count":1,"version":0,"metadata":{"lastUpdated":"2017-09-21T02:07:44Z","lastUpdatedVersion":0}}}}}`,
		enrollment.Enrollment{ID: "g", Group: true, Attestation: enrollment.SymmetricKey, AdoptExisting: true, Reprovision: enrollment.Never, Allocation: enrollment.Hashed,
			Twin: enrollment.Twin{Tags: []byte(`{"count":2,"metadata":{"owner":"me"},"version":"3","z":1.50}`), Desired: []byte(`{"a":{"c":1}}`)}},
	},
	"thumbprint from Java, and a hub without a policy": {
		`{"registrationId":"r","deviceId":"d","iotHubHostName":"hub.example.org","optionalDeviceInformation":{ "c": 3 },"registrationState":{"status":"assigned","errorCode":0},
		"attestation":{"type":"x509","x509":{"caReferences":{"primary":null},"clientCertificates":{"primary":null,
		"secondary":{"certificate":null,"info":{"sha1Thumbprint":"` + strings.ToLower(someSHA1) + `","version":"3","notAfterUtc":"0001-12-30T00:00:00"}}}}}}`,
		enrollment.Enrollment{ID: "r", DeviceID: "d", Attestation: enrollment.X509, PrimaryCertificate: &enrollment.Certificate{SHA1: someSHA1, Version: 3},
			Reprovision: enrollment.Migrate, Allocation: enrollment.Static, HubName: enrollment.OwnHub, Information: []byte(`{"c":3}`)},
	},
}

func TestObjectsOfAzuresToolsAreAccepted(t *testing.T) {
	c := newConverter(t)
	for name, test := range accepted {
		if got, err := c.read(test.text); err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", name, err, got, test.want)
		}
	}
}

// refused has the members of bad objects, with a word that the error must contain.
var refused = map[string]string{
	`"registrationId":"a b",` + withKeys: "may contain only",
	withKeys:                             "registrationId",
	`"enrollmentGroupId":"g","deviceId":"d",` + withKeys:    "deviceId",
	`"registrationId":"r","deviceId":"a/b",` + withKeys:     "deviceId",
	`"registrationId":"r","adoptExisting":true,` + withKeys: "adoptExisting",
	`"registrationId":"r"`:                                  "attestation.type",
	`"registrationId":"r","attestation":{"type":"none"}`:    "attestation.type",

	`"registrationId":"r","attestation":{"symmetricKey":{"secondaryKey":"SECRET"}}`:                                     "secondaryKey",
	`"registrationId":"r","attestation":{"tpm":{"endorsementKey":"AAAA"}}`:                                              "endorsementKey",
	`"registrationId":"r","attestation":{"x509":{"clientCertificates":{"primary":{"certificate":"SECRET"}}}}`:           "clientCertificates.primary",
	`"registrationId":"r","attestation":{"x509":{"clientCertificates":{"primary":{"info":{"sha256Thumbprint":"00"}}}}}`: "64 hex digits",
	`"registrationId":"r","attestation":{"x509":{"clientCertificates":{"primary":{"info":{"subjectName":"CN=r"}}}}}`:    "sha1Thumbprint",
	`"enrollmentGroupId":"g","attestation":{"x509":{"clientCertificates":{"primary":{}}}}`:                              "signingCertificates",
	`"enrollmentGroupId":"g","attestation":{"type":"x509","x509":{"caReferences":{"primary":"root"}}}`:                  "caReferences is not supported",
	`"registrationId":"r","clientCertificateIssuancePolicy":{"certificateAuthorityName":"ca"},` + withKeys:              "clientCertificateIssuancePolicy is not supported",
	`"enrollmentGroupId":"g","credentialPolicyName":"p",` + withKeys:                                                    "credentialPolicyName is not supported",
	`"registrationId":"r","provisioningStatus":"off",` + withKeys:                                                       "enabled or disabled",
	`"registrationId":"r","allocationPolicy":"random",` + withKeys:                                                      "allocationPolicy",
	`"registrationId":"r","iotHubs":["."],` + withKeys:                                                                  "iotHubs",
	`"registrationId":"r","iotHubHostName":"HostName=h;SharedAccessKey=SECRET",` + withKeys:                             "iotHubHostName",
	`"registrationId":"r","customAllocationDefinition":{"webhookUrl":"ftp://h/?code=SECRET"},` + withKeys:               "webhookUrl",
	`"registrationId":"r","customAllocationDefinition":{"webhookUrl":"https://me:SECRET@h/f"},` + withKeys:              "password",
	`"registrationId":"r","customAllocationDefinition":{"webhookUrl":"https://h/f#SECRET"},` + withKeys:                 "fragment",
	`"registrationId":"r","initialTwin":{"tags":{"a.b":1}},` + withKeys:                                                 "initialTwin",
	`"registrationId":"r","initialTwin":{"properties":{"desired":[1]}},` + withKeys:                                     "initialTwin",
}

func TestBadObjectsAreRefusedByName(t *testing.T) {
	c := newConverter(t)
	for members, word := range refused {
		_, err := c.read("{" + members + "}")
		if !errors.Is(err, device.ErrArgument) || !strings.Contains(err.Error(), word) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: %v; want an error with %q", members, err, word)
		}
	}
}

func TestFormsOfACertificate(t *testing.T) {
	root := (*pkitest.Signer)(nil).Sign(t, "root", true)
	leaf := root.Sign(t, "leaf", false)
	encode := base64.StdEncoding.EncodeToString
	der := encode(leaf.Cert.Raw)
	for name, text := range map[string]string{
		"PEM": leaf.PEM(), "base64 of PEM": encode([]byte(leaf.PEM())), "DER": string(leaf.Cert.Raw), "base64 of DER": der,
		"wrapped base64": der[:64] + "\r\n " + der[64:] + "\n", "chain": leaf.PEM() + root.PEM(),
		"PEM from Windows": "\ufeff" + strings.ReplaceAll(leaf.PEM(), "\n", "\r\n"), "PEM after text": "subject=CN=leaf\n" + leaf.PEM(),
	} {
		if c, err := ParseCertificate([]byte(text)); err != nil || !c.Equal(leaf.Cert) {
			t.Errorf("%s: %v", name, err)
		}
	}
	block := func(kind string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte("x")}))
	}
	for text, word := range map[string]string{
		leaf.PEM() + block("EC PRIVATE KEY"): "private key", encode([]byte(block("PRIVATE KEY") + leaf.PEM())): "private key",
		root.PEM() + leaf.PEM(): "several", block("CERTIFICATE REQUEST"): "CERTIFICATE REQUEST", block("CERTIFICATE"): "cannot parse", der[4:]: "must be PEM",
	} {
		if _, err := ParseCertificate([]byte(text)); !errors.Is(err, device.ErrArgument) || !strings.Contains(err.Error(), word) {
			t.Errorf("got %v, want an error with %q", err, word)
		}
	}
}

func TestDetailDecidesWhatIsShown(t *testing.T) {
	c := newConverter(t)
	ca := base64.StdEncoding.EncodeToString((*pkitest.Signer)(nil).Sign(t, "root", true).Cert.Raw)
	for _, test := range []struct {
		members, text string
		from          Detail
	}{
		{`"attestation":{"symmetricKey":{"primaryKey":"` + someKey + `"}}`, someKey, WithSecrets},
		{withKeys + `,"customAllocationDefinition":{"webhookUrl":"https://h/f?code=SECRET"}`, "SECRET", WithSecrets},
		{withKeys + `,"customAllocationDefinition":{"webhookUrl":"https://h/f?code=SECRET"}`, "https://h/f?", Public},
		{`"attestation":{"x509":{"signingCertificates":{"primary":{"certificate":"` + ca + `"}}}}`, ca, Whole},
		{`"attestation":{"x509":{"signingCertificates":{"primary":{"certificate":"` + ca + `"}}}}`, `"subjectName":"CN=root"`, Public},
		{`"attestation":{"tpm":{"endorsementKey":"` + someEK + `"}}`, someEK, Public},
	} {
		e, err := c.read(`{"enrollmentGroupId":"g",` + test.members + `}`)
		if err != nil {
			t.Fatal(err)
		}
		for detail := Public; detail <= Whole; detail++ {
			if text := c.write(t, e, detail); strings.Contains(text, test.text) != (detail >= test.from) {
				t.Errorf("detail %d, looking for %q: %s", detail, test.text, text)
			}
		}
		if back, err := c.read(c.write(t, e, Public)); err != nil || back.Primary != nil || back.Webhook != nil {
			t.Errorf("an object without secrets would replace the stored secrets: %+v, %v", back, err)
		}
	}
}

func TestTheKeyOfATPMEnrollmentIsNeverShown(t *testing.T) {
	c := newConverter(t)
	e, err := c.read(`{"registrationId":"r","attestation":{"symmetricKey":{"primaryKey":"` + someKey + `"}}}`)
	if err != nil {
		t.Fatal(err)
	}
	e.Attestation = enrollment.TPM
	if text := c.write(t, e, Whole); strings.Contains(text, someKey) {
		t.Error(text)
	}
}

// FuzzEnrollment checks that a bad object is the client's mistake, and that export and import do not
// change an enrollment that was accepted.
func FuzzEnrollment(f *testing.F) {
	for _, test := range accepted {
		f.Add(test.text)
	}
	for members := range refused {
		f.Add("{" + members + "}")
	}
	f.Add(`{"registrationId":"r","attestation":{"tpm":{"endorsementKey":"` + someEK + `"}},"customAllocationDefinition":{"webhookUrl":"https://h/f?code=1"}}`)
	f.Add(`{"enrollmentGroupId":"g","attestation":{"symmetricKey":{"primaryKey":"` + someKey + `"}},"iotHubs":["[::1]:443"]}`)
	f.Add(`{"enrollmentGroupId":"g","attestation":{"x509":{"signingCertificates":{"primary":{"certificate":"` + someCA + `"}}}}}`)
	c := newConverter(f)
	f.Fuzz(func(t *testing.T, text string) {
		e, err := c.read(text)
		if err != nil {
			if !errors.Is(err, device.ErrArgument) && !errors.Is(err, device.ErrFormat) && !errors.Is(err, device.ErrTooLarge) {
				t.Fatalf("an internal error: %v", err)
			}
			return
		}
		exported := c.write(t, e, Whole)
		imported, err := c.read(exported)
		if err != nil {
			t.Fatalf("cannot import %s: %v", exported, err)
		}
		if again := c.write(t, imported, Whole); again != exported {
			t.Fatalf("exported %s\nand then %s", exported, again)
		}
	})
}

// someCA is a self-signed certificate in base64.
const someCA = "MIIBLjCB4aADAgECAhR9W9Sqmxr5oW32aYO711sl1zFRATAFBgMrZXAwDTELMAkGA1UEAwwCY2EwHhcNMjYxMjI2MTczMDQ4WhcNMjcwMTI1MTczMDQ4WjANMQswCQYDVQQDDAJjYTAq" +
	"MAUGAytlcAMhAFb2zcSZnS8YWPzoUUj6X9z6tXUraYnp9TnzKP2u5+W+o1MwUTAdBgNVHQ4EFgQU5LewMCUd11vnkMWPAVDwIqU/ORwwHwYDVR0jBBgwFoAU5LewMCUd11vnkMWPAVDw" +
	"IqU/ORwwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXADQQCdfX/9A+ezbj2jGfN47f+s2NL6gQfFfxtI8iyOZgzjPG4zBcyLRW/Ec2HaEzJh+fWuT5zMAc1GoCZbNGsJMRAI"
