package document

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/internal/duration"
)

// certificateSeconds returns enrollment.Enrollment.CertificateSeconds for a new enrollment.
func (d *Enrollment) certificateSeconds() (int64, error) {
	switch {
	case d.IssueCertificates == nil && d.CertificateValidity != "":
		return 0, fmt.Errorf("%w: certificateValidity requires issueCertificates", device.ErrArgument)
	case d.IssueCertificates == nil || !*d.IssueCertificates:
		return 0, nil
	case d.CertificateValidity == "":
		return int64(issuance.DefaultValidity / time.Second), nil
	}
	validity, err := ParseValidity(d.CertificateValidity)
	if err != nil {
		return 0, fmt.Errorf("%w: certificateValidity: %w", device.ErrArgument, err)
	}
	return int64(validity / time.Second), nil
}

// ParseValidity reads the validity of issued certificates, such as "90d".
func ParseValidity(text string) (time.Duration, error) {
	validity, err := duration.Parse(text)
	if err != nil || validity < issuance.MinValidity || validity > issuance.MaxValidity {
		return 0, fmt.Errorf("%.40q is not a duration from %s to %s; use a value such as 90d or 12h",
			text, duration.Format(issuance.MinValidity), duration.Format(issuance.MaxValidity))
	}
	return validity, nil
}

// KeepOptions completes e, which was converted from d, with the stored options that d leaves out.
// Azure's tools do not know these options, and drop them from an enrollment that they update.
func (d *Enrollment) KeepOptions(e, stored *enrollment.Enrollment) {
	if d.AdoptExisting == nil {
		e.AdoptExisting = stored.AdoptExisting
	}
	if d.IssueCertificates == nil || *d.IssueCertificates && d.CertificateValidity == "" && stored.IssuesCertificates() {
		e.CertificateSeconds = stored.CertificateSeconds
	}
}
