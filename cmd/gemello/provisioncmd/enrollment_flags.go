package provisioncmd

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/provisioning/enrollments"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/printable"
)

// editFlags are the flags with which an enrollment is created or updated.
type editFlags struct {
	enrollmentCommands
	cmd     *cobra.Command
	secrets *cli.SecretFlags

	primaryKey, secondaryKey, certificate, secondaryCertificate, endorsementKey string
	deviceID, tags, desired, reprovision, allocation, webhook, valid            string
	edge, disabled, adopt, issue                                                bool
	hubs                                                                        []string
}

func (k enrollmentCommands) addEditFlags(cmd *cobra.Command) *editFlags {
	e := &editFlags{enrollmentCommands: k, cmd: cmd, secrets: k.app.SecretFlags("")}
	fs := cmd.Flags()
	e.secrets.Add(fs, &e.primaryKey, "primary-key", "primary key: 16 to 64 bytes, base64-encoded")
	e.secrets.Add(fs, &e.secondaryKey, "secondary-key", "secondary key: 16 to 64 bytes, base64-encoded")
	if k.Group {
		fs.StringVar(&e.certificate, "certificate", "", "file with the certificate of the CA that issues the devices' certificates, to use instead of keys")
		fs.BoolVar(&e.adopt, "adopt-existing", false, "let the group replace the credentials of existing devices that it did not create, such as imported devices")
	} else {
		fs.StringVar(&e.certificate, "certificate", "", "file with the device's X.509 certificate, to use instead of keys")
		fs.StringVar(&e.endorsementKey, "endorsement-key", "", "public endorsement key of the device's TPM, as base64 or as a file, to use instead of keys")
		fs.StringVar(&e.deviceID, "device-id", "", "ID that the device gets in the hub (default: the registration ID)")
	}
	fs.StringVar(&e.secondaryCertificate, "secondary-certificate", "", "file with a second certificate that is also accepted; an empty value removes it")
	fs.StringVar(&e.tags, "tags", "", "tags of the initial twin: a JSON object, "+cli.JSONForms)
	fs.StringVar(&e.desired, "desired", "", "desired properties of the initial twin: a JSON object, "+cli.JSONForms)
	fs.BoolVar(&e.edge, "edge", false, "create devices as IoT Edge devices")
	fs.BoolVar(&e.disabled, "disabled", false, "refuse registrations; --disabled=false allows them again")
	fs.BoolVar(&e.issue, "issue-certificates", false, "let devices get a certificate from the hub's CA when they register (admins only); --issue-certificates=false stops that")
	fs.StringVar(&e.valid, "valid", "", "how long an issued certificate is valid, such as 90d or 12h; a new "+k.Noun+" has "+duration.Format(issuance.DefaultValidity))
	fs.StringVar(&e.reprovision, "reprovision", "", "what happens when a device registers again: migrate (choose the hub again and keep the twin), "+
		"reset (choose the hub again and restore the initial twin) or never (keep both); a new "+k.Noun+" has migrate")
	fs.StringVar(&e.allocation, "allocation", "", "how a device's hub is chosen: hashed, static, geoLatency or custom; a new "+k.Noun+" has hashed")
	fs.StringSliceVar(&e.hubs, "hubs", nil, "host names of the linked hubs to choose from; an empty value means all linked hubs")
	e.secrets.Add(fs, &e.webhook, "webhook", "URL that chooses a device's hub, which implies --allocation custom")
	return e
}

// edit returns the changes that the flags ask for.
func (e *editFlags) edit(id string) (*enrollments.Edit, error) {
	command := cli.CommandName(e.cmd)
	if err := e.check(command); err != nil {
		return nil, err
	}
	e.secrets.Command = command
	if err := e.secrets.Read(); err != nil {
		return nil, err
	}
	edit := &enrollments.Edit{
		PrimaryKey: e.primaryKey, SecondaryKey: e.secondaryKey, Webhook: e.webhook,
		RemoveSecondaryCertificate: e.cmd.Flags().Changed("secondary-certificate") && e.secondaryCertificate == "",
		DeviceID:                   given(e.cmd, "device-id", e.deviceID), Hubs: given(e.cmd, "hubs", trimmed(e.hubs)),
		Edge: given(e.cmd, "edge", e.edge), Disabled: given(e.cmd, "disabled", e.disabled), AdoptExisting: given(e.cmd, "adopt-existing", e.adopt),
		IssueCertificates: given(e.cmd, "issue-certificates", e.issue), CertificateValidity: e.valid,
	}
	var err error
	if edit.Reprovision, err = oneOf("reprovision", e.reprovision, enrollment.Migrate, enrollment.Reset, enrollment.Never); err != nil {
		return nil, err
	}
	if edit.Allocation, err = oneOf("allocation", e.allocation, enrollment.Hashed, enrollment.Static, enrollment.GeoLatency, enrollment.Custom); err != nil {
		return nil, err
	}
	if edit.Webhook != "" && edit.Allocation != "" && edit.Allocation != enrollment.Custom {
		return nil, config.Usagef("%s: --webhook cannot be used with --allocation %s; use --allocation custom", command, edit.Allocation)
	}
	if edit.Tags, err = e.twinSection("tags", e.tags); err != nil {
		return nil, err
	}
	if edit.Desired, err = e.twinSection("desired", e.desired); err != nil {
		return nil, err
	}
	if edit.Certificate, err = e.readCertificate("certificate", e.certificate, id); err != nil {
		return nil, err
	}
	if edit.SecondaryCertificate, err = e.readCertificate("secondary-certificate", e.secondaryCertificate, id); err != nil {
		return nil, err
	}
	if e.endorsementKey != "" {
		if edit.EndorsementKey, err = enrollments.ReadEndorsementKey(e.endorsementKey); err != nil {
			return nil, config.Usagef("%s: --endorsement-key: %v", command, err)
		}
	}
	if e.cmd.Name() == "update" && reflect.ValueOf(*edit).IsZero() {
		return nil, config.Usagef("%s: there is nothing to change; specify at least one setting, such as --disabled or --tags", command)
	}
	return edit, nil
}

// check finds flags that are empty or that contradict each other.
func (e *editFlags) check(command string) error {
	fs := e.cmd.Flags()
	// An empty value is usually a shell variable that is not set. Ignoring it would enroll the device
	// with a generated key instead of its own credential.
	for _, name := range []string{"primary-key", "secondary-key", "certificate", "endorsement-key", "tags", "desired", "reprovision", "allocation", "webhook", "valid"} {
		if fs.Changed(name) && fs.Lookup(name).Value.String() == "" {
			return config.Usagef("%s: --%s is empty; specify a value, or leave the flag out", command, name)
		}
	}
	if _, err := document.ParseValidity(e.valid); e.valid != "" && err != nil {
		return config.Usagef("%s: --valid: %v", command, err)
	}
	keys, certificates := e.primaryKey+e.secondaryKey != "", e.certificate+e.secondaryCertificate != ""
	switch {
	case e.valid != "" && !e.issue && (e.cmd.Name() == "create" || fs.Changed("issue-certificates")):
		return config.Usagef("%s: --valid requires --issue-certificates", command)
	case keys && certificates:
		return config.Usagef("%s: specify either keys or certificates, not both", command)
	case e.endorsementKey != "" && (keys || certificates):
		return config.Usagef("%s: --endorsement-key cannot be used with keys or certificates", command)
	case e.cmd.Name() == "create" && e.certificate == "" && certificates:
		return config.Usagef("%s: --secondary-certificate requires --certificate", command)
	case e.cmd.Name() == "create" && e.webhook == "" && strings.EqualFold(e.allocation, string(enrollment.Custom)):
		return config.Usagef("%s: --allocation custom requires --webhook URL", command)
	case e.cmd.Name() == "create" && len(trimmed(e.hubs)) == 0 && strings.EqualFold(e.allocation, string(enrollment.Static)):
		return config.Usagef("%s: --allocation static requires --hubs with the host name of a linked hub", command)
	}
	fromInput := slices.DeleteFunc([]string{e.primaryKey, e.secondaryKey, e.webhook, e.tags, e.desired}, func(v string) bool { return !cli.ReadsInput(v) })
	if len(fromInput) > 1 {
		return config.Usagef("%s: only one flag can read standard input; pass the others as @FILE", command)
	}
	return nil
}

func (e *editFlags) twinSection(flag, value string) (json.RawMessage, error) {
	if value == "" {
		return nil, nil
	}
	return e.app.JSONObject(cli.CommandName(e.cmd)+": --"+flag, value)
}

// readCertificate returns the first certificate in the file, or nil if no file is named.
func (e *editFlags) readCertificate(flag, file, id string) (*x509.Certificate, error) {
	if file == "" {
		return nil, nil
	}
	certs, err := enrollments.ReadCertificates(file)
	if err != nil {
		return nil, config.Usagef("%s: --%s: %v", cli.CommandName(e.cmd), flag, err)
	}
	for _, warning := range e.CertificateWarnings(id, certs, time.Now()) {
		fmt.Fprintf(e.app.Stderr, "warning: %s\n", printable.Text(file+": "+warning))
	}
	return certs[0], nil
}

// given returns the value of a flag if the flag is on the command line, and nil otherwise.
func given[T any](cmd *cobra.Command, flag string, value T) *T {
	if !cmd.Flags().Changed(flag) {
		return nil
	}
	return &value
}

// trimmed returns the items of a list flag without surrounding blanks and without empty items.
func trimmed(list []string) []string { return strings.Fields(strings.Join(list, " ")) }

// oneOf returns the choice that equals the flag's value in any case. An empty value stays empty.
func oneOf[T ~string](flag, value string, choices ...T) (T, error) {
	var names []string
	for _, c := range choices {
		if names = append(names, string(c)); strings.EqualFold(value, string(c)) {
			return c, nil
		}
	}
	if value == "" {
		return "", nil
	}
	last := len(names) - 1
	return "", config.Usagef("invalid value %s for --%s; use %s or %s", config.QuoteValue(value), flag, strings.Join(names[:last], ", "), names[last])
}
