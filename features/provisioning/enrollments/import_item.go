package enrollments

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/textfile"
)

// item is what an import remembers about an enrollment until the node has answered.
type item struct {
	line     int
	id       string
	keyless  bool     // the enrollment uses keys, but the file has none
	unlinked []string // hubs that the enrollment names and that are not linked
	lacksCA  bool     // the input has only the thumbprint of the group's CA
	failed   bool
}

// importedMembers are the members of an enrollment that an import looks at. The node checks the rest.
type importedMembers struct {
	RegistrationID, EnrollmentGroupID string
	Attestation                       struct {
		Type         string
		SymmetricKey struct{ PrimaryKey string }
		X509         struct{ SigningCertificates document.Certificates }
	}
	hubMembers
	AllocationPolicy, ExportedFrom string
}

// prepare returns the text to send for an entry. The item is valid even if there is an error.
func (im *Import) prepare(e entry) (it item, text []byte, err error) {
	it.line = e.line
	var m importedMembers
	if err := cmp.Or(e.fault, m.decode(e.text)); err != nil {
		return it, nil, fmt.Errorf("%w: %w", device.ErrFormat, err)
	}
	var other, command string
	if it.id, other, command = m.RegistrationID, m.EnrollmentGroupID, "enrollment-group"; im.Group {
		it.id, other, command = other, it.id, "enrollment"
	}
	switch {
	case it.id == "" && other != "":
		return it, nil, fmt.Errorf("%w: the imported JSON object has no %s; import it with \"%s\"", device.ErrArgument, im.IDMember, shellword.Gemello(command, "import"))
	case it.id == "":
		return it, nil, fmt.Errorf("%w: the imported JSON object has no %s", device.ErrArgument, im.IDMember)
	}
	it.keyless = strings.EqualFold(m.Attestation.Type, string(enrollment.SymmetricKey)) && m.Attestation.SymmetricKey.PrimaryKey == ""
	if ca := m.Attestation.X509.SigningCertificates.Primary; ca != nil {
		it.lacksCA = ca.Certificate == ""
	}

	// The importing hub takes the place of the exporting hub, unless that hub is linked here.
	moved := m.ExportedFrom != "" && !im.hubs.has(m.ExportedFrom)
	rename := func(hub string) string {
		if moved && strings.EqualFold(hub, m.ExportedFrom) {
			return im.hubs.own
		}
		return hub
	}
	if im.Hubs == nil {
		it.unlinked = slices.DeleteFunc(m.all(), func(hub string) bool { return im.hubs.has(rename(hub)) })
	}
	if !moved && im.Hubs == nil && len(im.Certificates) == 0 {
		return it, e.text, nil
	}

	o, err := decodeObject(e.text)
	if err != nil {
		return it, nil, fmt.Errorf("%w: %w", device.ErrFormat, err)
	}
	if im.Hubs != nil {
		// Static allocation needs a hub, so "all linked hubs" also changes the policy.
		if o.setHubs(*im.Hubs); len(*im.Hubs) == 0 && strings.EqualFold(m.AllocationPolicy, string(enrollment.Static)) {
			o["allocationPolicy"] = enrollment.Hashed
		}
	} else if moved {
		for i, hub := range m.IotHubs {
			m.IotHubs[i] = rename(hub)
		}
		o["iotHubs"], o["iotHubHostName"] = m.IotHubs, rename(m.IotHubHostName)
	}
	if len(im.Certificates) > 0 && strings.EqualFold(m.Attestation.Type, string(enrollment.X509)) {
		im.addCertificates(o.child("attestation").child("x509").child(im.certificates))
	}
	text, err = o.encode()
	return it, text, err
}

func (m *importedMembers) decode(text []byte) error {
	err := json.Unmarshal(text, m)
	var wrongType *json.UnmarshalTypeError
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &wrongType):
		var syntax *textfile.JSONError
		if errors.As(textfile.CheckJSON(text), &syntax) {
			return errors.New(syntax.Cause)
		}
		return err
	case wrongType.Field == "":
		return fmt.Errorf("expected a JSON object, but found a JSON %s", wrongType.Value)
	}
	return fmt.Errorf("%s must not be a JSON %s", strings.TrimPrefix(wrongType.Field, "hubMembers."), wrongType.Value)
}

// addCertificates adds the certificates whose thumbprints are in the primary or secondary member.
func (im *Import) addCertificates(pair object) {
	for _, member := range pair {
		slot, _ := member.(map[string]any)
		info, _ := slot["info"].(map[string]any)
		sha1, _ := info["sha1Thumbprint"].(string)
		sha256, _ := info["sha256Thumbprint"].(string)
		sha1, sha256 = credential.BareThumbprint(sha1), credential.BareThumbprint(sha256)
		for _, c := range im.Certificates {
			if d := credential.Describe(c); strings.EqualFold(sha256, d.SHA256) || sha256 == "" && strings.EqualFold(sha1, d.SHA1) {
				slot["certificate"] = c.Raw
			}
		}
	}
}
