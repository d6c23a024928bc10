package enrollments

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/enrollment"
)

// Summary holds the members of an enrollment that are shown without --json. It has no secrets.
type Summary struct {
	RegistrationID, EnrollmentGroupID, DeviceID string
	ProvisioningStatus                          string
	Attestation                                 struct {
		Type string
		X509 struct{ ClientCertificates, SigningCertificates certificatePair }
	}
	Capabilities      struct{ IotEdge bool }
	AdoptExisting     bool
	ReprovisionPolicy struct{ UpdateHubAssignment, MigrateDeviceData bool }
	AllocationPolicy  string
	hubMembers
	CustomAllocationDefinition struct{ WebhookURL string }
	InitialTwin                struct {
		Tags       json.RawMessage
		Properties struct{ Desired json.RawMessage }
	}
	RegistrationState struct{ Status, AssignedHub string }
	Updated           string `json:"lastUpdatedDateTimeUtc"`
	ETag              string
}

// hubMembers are the two members in which an enrollment names hubs.
type hubMembers struct {
	IotHubs        []string
	IotHubHostName string
}

// Hubs returns all hubs that the enrollment names.
func (h *hubMembers) Hubs() []string {
	if h.IotHubHostName == "" || slices.Contains(h.IotHubs, h.IotHubHostName) {
		return h.IotHubs
	}
	return append([]string{h.IotHubHostName}, h.IotHubs...)
}

type certificatePair struct{ Primary, Secondary certificate }

type certificate struct {
	Info struct{ SubjectName, SHA1Thumbprint, SHA256Thumbprint, NotAfterUTC string }
}

func (c certificate) String() string {
	parts := []string{c.Info.SubjectName, cmp.Or(c.Info.SHA256Thumbprint, c.Info.SHA1Thumbprint)}
	if c.Info.NotAfterUTC != "" {
		parts = append(parts, "expires "+c.Info.NotAfterUTC)
	}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", ")
}

// ID returns the registration ID or the group's ID.
func (s *Summary) ID() string { return cmp.Or(s.RegistrationID, s.EnrollmentGroupID) }

// Reprovision returns the reprovisioning policy as --reprovision spells it.
func (s *Summary) Reprovision() enrollment.Reprovision {
	switch p := s.ReprovisionPolicy; {
	case !p.UpdateHubAssignment:
		return enrollment.Never
	case p.MigrateDeviceData:
		return enrollment.Migrate
	}
	return enrollment.Reset
}

// Rows returns pairs of a label and a value. The value is empty if it does not apply.
func (s *Summary) Rows() [][2]string {
	yes := map[bool]string{true: "yes"}
	certs := cmp.Or(s.Attestation.X509.ClientCertificates, s.Attestation.X509.SigningCertificates)
	webhook, _, _ := strings.Cut(s.CustomAllocationDefinition.WebhookURL, "?")
	registration := s.RegistrationState.Status
	if hub := s.RegistrationState.AssignedHub; hub != "" {
		registration += " (hub " + hub + ")"
	}
	return [][2]string{
		{"enrollment", s.RegistrationID}, {"group", s.EnrollmentGroupID}, {"device", s.DeviceID}, {"status", s.ProvisioningStatus},
		{"attestation", s.Attestation.Type}, {"certificate", certs.Primary.String()}, {"secondary certificate", certs.Secondary.String()},
		{"edge", yes[s.Capabilities.IotEdge]}, {"adopt existing", yes[s.AdoptExisting]},
		{"tags", nonEmpty(s.InitialTwin.Tags)}, {"desired", nonEmpty(s.InitialTwin.Properties.Desired)},
		{"reprovision", string(s.Reprovision())}, {"allocation", s.AllocationPolicy}, {"hubs", strings.Join(s.Hubs(), ", ")}, {"webhook", webhook},
		{"registration", registration}, {"updated", s.Updated}, {"etag", strings.Trim(s.ETag, `"`)},
	}
}

func nonEmpty(raw json.RawMessage) string {
	if text := string(raw); text != "{}" && text != "null" {
		return text
	}
	return ""
}
