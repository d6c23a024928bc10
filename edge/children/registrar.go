package children

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/ingest"
)

var errProvisioning = errors.New("an edge gateway does not provision devices; use the hub as the device's provisioning endpoint")

// NoRegistrar is the provisioning service of a gateway, which refuses every device and says why.
type NoRegistrar struct {
	Refused func(ingest.Refusal) // lists the refusal for the operator
	Now     func() time.Time
}

var _ ingest.Registrar = NoRegistrar{}

// Authenticate implements ingest.Registrar.
func (r NoRegistrar) Authenticate(_ context.Context, a *ingest.Applicant) error {
	err := fmt.Errorf("%w: %w", ingest.ErrUnauthorized, errProvisioning)
	r.Refused(ingest.Refusal{Listener: a.Listener, Remote: a.Remote, Cause: "provisioning", Err: err})
	return err
}

// Challenge implements ingest.Registrar.
func (r NoRegistrar) Challenge(ctx context.Context, a *ingest.Applicant) ([]byte, error) {
	return nil, r.Authenticate(ctx, a)
}

// Register implements ingest.Registrar.
func (r NoRegistrar) Register(ctx context.Context, a *ingest.Applicant, _ []byte) ingest.RegistrationResponse {
	return r.Lookup(ctx, a)
}

// Poll implements ingest.Registrar.
func (r NoRegistrar) Poll(ctx context.Context, a *ingest.Applicant, _ string) ingest.RegistrationResponse {
	return r.Lookup(ctx, a)
}

// Lookup implements ingest.Registrar.
func (r NoRegistrar) Lookup(ctx context.Context, a *ingest.Applicant) ingest.RegistrationResponse {
	return ingest.RegistrationError(401002, r.Authenticate(ctx, a).Error(), r.Now())
}
