package enrollments

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/enrollment/document"
)

// Summary is an enrollment of either kind, as it is shown without --json.
type Summary struct{ document.Enrollment }

// AllHubs returns the hubs that the enrollment names in either of its two members for hubs.
func (s *Summary) AllHubs() []string { return (&hubMembers{s.Hubs, s.HubName}).all() }

// hubMembers are the two members in which an enrollment names hubs.
type hubMembers struct {
	IotHubs        []string
	IotHubHostName string
}

func (h *hubMembers) all() []string {
	hubs := slices.Clone(h.IotHubs)
	if !slices.Contains(hubs, h.IotHubHostName) {
		hubs = slices.Insert(hubs, 0, h.IotHubHostName)
	}
	return slices.DeleteFunc(hubs, func(hub string) bool { return hub == "" })
}

// Rows returns pairs of a label and a value, without keys. A value is empty if it does not apply.
func (s *Summary) Rows() [][2]string {
	x509 := orZero(s.Attestation.X509)
	certs, twin, state := orZero(cmp.Or(x509.Client, x509.Signing)), orZero(s.InitialTwin), orZero(s.RegistrationState)
	if state.AssignedHub != "" {
		state.Status += " (hub " + state.AssignedHub + ")"
	}
	yes := map[bool]string{true: "yes"}
	return [][2]string{
		{"enrollment", s.RegistrationID}, {"group", s.GroupID}, {"device", s.DeviceID}, {"status", s.ProvisioningStatus},
		{"attestation", s.Attestation.Type}, {"certificate", describe(certs.Primary)}, {"secondary certificate", describe(certs.Secondary)},
		{"edge", yes[s.Capabilities.Edge]}, {"adopt existing", yes[orZero(s.AdoptExisting)]},
		{"issue certificates", yes[orZero(s.IssueCertificates)]}, {"certificate validity", s.CertificateValidity},
		{"tags", nonEmpty(twin.Tags)}, {"desired", nonEmpty(twin.Properties.Desired)},
		{"reprovision", string(s.ReprovisionPolicy.Policy())}, {"allocation", s.AllocationPolicy},
		{"hubs", strings.Join(s.AllHubs(), ", ")}, {"webhook", orZero(s.CustomAllocation).WebhookURL},
		{"registration", state.Status}, {"updated", s.Updated}, {"etag", strings.Trim(s.ETag, `"`)},
	}
}

func orZero[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}

func describe(c *document.Certificate) string {
	info := orZero(orZero(c).Info)
	parts := []string{info.Subject, cmp.Or(info.SHA256, info.SHA1)}
	// An imported thumbprint may come without dates, which then have the year 1.
	if day, _, ok := strings.Cut(info.NotAfter, "T"); ok && !strings.HasPrefix(day, "0001") {
		parts = append(parts, "valid until "+day)
	}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", ")
}

// nonEmpty returns a JSON object as text, or empty text if the object has no members.
func nonEmpty(raw json.RawMessage) string {
	if len(raw) <= len("{}") {
		return ""
	}
	return string(raw)
}
