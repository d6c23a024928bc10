package enrollment

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

var sha1Text = strings.Repeat("AB", 20)

func withKeys() Enrollment {
	e := Enrollment{ID: "r1", Primary: []byte{1}, Secondary: []byte{2}}
	e.SetDefaults()
	return e
}

func TestValidateNamesWhatIsWrong(t *testing.T) {
	x509 := func(e *Enrollment, c *Certificate) {
		e.Attestation, e.Primary, e.Secondary, e.PrimaryCertificate = X509, nil, nil, c
	}
	tpm := func(e *Enrollment, key []byte) { e.Attestation, e.Secondary, e.EndorsementKey = TPM, nil, key }
	large := `"` + strings.Repeat("x", 4000) + `"`
	for name, c := range map[string]struct {
		change func(*Enrollment)
		want   string // part of the error; empty: valid
	}{
		"keys":                    {func(*Enrollment) {}, ""},
		"a thumbprint":            {func(e *Enrollment) { x509(e, &Certificate{SHA1: sha1Text}) }, ""},
		"a TPM":                   {func(e *Enrollment) { tpm(e, []byte{1}) }, ""},
		"a hub that is unknown":   {func(e *Enrollment) { e.Allocation, e.Hubs = Static, []string{"elsewhere"} }, ""},
		"an ID with a slash":      {func(e *Enrollment) { e.ID = "a/b" }, "only letters"},
		"a bad device ID":         {func(e *Enrollment) { e.DeviceID = "a b" }, "device ID"},
		"a group's device ID":     {func(e *Enrollment) { e.Group, e.DeviceID = true, "d" }, "cannot have a device ID"},
		"a group of TPMs":         {func(e *Enrollment) { e.Group = true; tpm(e, []byte{1}) }, "cannot use TPM"},
		"an individual adopts":    {func(e *Enrollment) { e.AdoptExisting = true }, "adopt"},
		"an unknown attestation":  {func(e *Enrollment) { e.Attestation = "none" }, `"none"`},
		"keys and a certificate":  {func(e *Enrollment) { e.SecondaryCertificate = &Certificate{SHA1: sha1Text} }, "cannot have a certificate"},
		"a certificate with keys": {func(e *Enrollment) { e.Attestation = X509 }, "cannot have symmetric keys"},
		"one key":                 {func(e *Enrollment) { e.Secondary = nil }, "lacks a key"},
		"no certificate":          {func(e *Enrollment) { x509(e, nil) }, "needs a certificate"},
		"an empty certificate":    {func(e *Enrollment) { x509(e, &Certificate{Subject: "CN=r1"}) }, "is empty"},
		"a short thumbprint":      {func(e *Enrollment) { x509(e, &Certificate{SHA256: sha1Text}) }, "invalid thumbprint"},
		"a group's thumbprint":    {func(e *Enrollment) { e.Group = true; x509(e, &Certificate{SHA1: sha1Text}) }, "provide the certificate itself"},
		"no endorsement key":      {func(e *Enrollment) { tpm(e, nil) }, "needs an endorsement key"},
		"a huge endorsement key":  {func(e *Enrollment) { tpm(e, make([]byte, maxTPMKey+1)) }, "longer than"},
		"an unknown policy":       {func(e *Enrollment) { e.Reprovision = "always" }, `"always"`},
		"an unknown allocation":   {func(e *Enrollment) { e.Allocation = "random" }, `"random"`},
		"static without a hub":    {func(e *Enrollment) { e.Allocation = Static }, "host name of a hub"},
		"custom without a URL":    {func(e *Enrollment) { e.Allocation = Custom }, "URL of a webhook"},
		"an empty host name":      {func(e *Enrollment) { e.Hubs = []string{""} }, "host name of a hub"},
		"broken information":      {func(e *Enrollment) { e.Information = json.RawMessage("{") }, "not valid JSON"},
		"tags that are an array":  {func(e *Enrollment) { e.Twin.Tags = json.RawMessage("[1]") }, "initial twin"},
		"tags that reach out":     {func(e *Enrollment) { e.Twin.Tags = json.RawMessage(`{},"x":{}`) }, "initial twin"},
		"a bad property name":     {func(e *Enrollment) { e.Twin.Desired = json.RawMessage(`{"a.b":1}`) }, "initial twin"},
		"too many tags": {func(e *Enrollment) {
			e.Twin.Tags = json.RawMessage(`{"a":` + large + `,"b":` + large + `,"c":` + large + `}`)
		}, "at most 8192"},
	} {
		e := withKeys()
		c.change(&e)
		if err := e.Validate(); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestAnIDScopeCannotBeTheNameOfARoute(t *testing.T) {
	for _, scope := range []string{"0ne00A1B2C3", "0NE000abc", "scope1"} {
		if err := ValidScope(scope); err != nil {
			t.Errorf("%q: %v", scope, err)
		}
	}
	for _, scope := range []string{"", "devices", "Twins", "enrollmentGroups", "$iothub", "0ne/1", "0ne 1", "0né", "..", strings.Repeat("0", maxScope+1)} {
		if err := ValidScope(scope); !errors.Is(err, device.ErrArgument) {
			t.Errorf("%q: %v", scope, err)
		}
	}
}
