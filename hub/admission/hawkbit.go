package admission

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/hawkbit"
)

// Updates admits the requests of hawkBit clients.
type Updates struct {
	*Hub
	// OpenImage is hawkbit.Hub's Open.
	OpenImage func(context.Context, campaign.Image) (io.ReadSeekCloser, error)
}

var _ hawkbit.Hub = Updates{}

// Open returns the content of an image.
func (g Updates) Open(ctx context.Context, image campaign.Image) (io.ReadSeekCloser, error) {
	return g.OpenImage(ctx, image)
}

// Admit verifies the credentials of one request, with the same checks as for other HTTPS requests. An
// edge gateway's token is valid for the updates of its children.
func (g Updates) Admit(ctx context.Context, c hawkbit.Credentials) (hawkbit.Device, error) {
	if c.PolicyKey != "" {
		return g.admitByPolicyKey(ctx, c)
	}
	r, err := Requests{Hub: g.Hub}.admitOwn(ctx, c.Credentials)
	if errors.Is(err, errNoKeys) && c.Key != "" && len(c.PeerCertificates) > 0 {
		// A client that is configured with both sends a token even if the device has only a certificate.
		c.Key = ""
		r, err = Requests{Hub: g.Hub}.admitOwn(ctx, c.Credentials)
	}
	if errors.Is(err, credential.ErrAudience) {
		if child, refused := (Requests{Hub: g.Hub}).admitChild(ctx, c.Credentials); child != nil || refused != nil {
			r, err = child, refused
		}
	}
	switch {
	case errors.Is(err, errPassword):
		return nil, fmt.Errorf("%w: %w of %s", ingest.ErrUnauthorized, errTargetToken, c.DeviceID)
	case errors.Is(err, errNoProof):
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, errNoHawkbitProof)
	case err != nil:
		return nil, err
	}
	return updateRequest{r}, nil
}

// admitByPolicyKey verifies a GatewayToken. Like a policy's SAS token, it is valid for every enabled device.
func (g Updates) admitByPolicyKey(ctx context.Context, c hawkbit.Credentials) (hawkbit.Device, error) {
	refuse := func(err error) (hawkbit.Device, error) {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if !g.Accepts(c.Remote.Addr()) {
		return refuse(fmt.Errorf("%w %s", errFiltered, c.Remote.Addr()))
	}
	r := &request{Hub: g.Hub, ref: device.Ref{Device: c.DeviceID}, remote: c.Remote.String()}
	if err := r.ref.Valid(); err != nil {
		return refuse(err)
	}
	// The token does not name its policy. Every policy is compared, so the time reveals nothing.
	for _, p := range g.policies.List() {
		if which, err := p.Keys.Match(c.PolicyKey); err == nil && p.Permissions.Has(credential.DeviceConnect) {
			r.admitted.credential = which
		}
	}
	if r.admitted.credential == "" {
		return refuse(errGatewayToken)
	}
	id, err := g.node.SealedIdentity(ctx, r.ref)
	switch {
	case errors.Is(err, device.ErrNotFound):
		return refuse(err)
	case err != nil:
		return nil, IngestError(err)
	}
	if err := checkStatus(id); err != nil {
		return nil, err
	}
	return updateRequest{r}, nil
}

// updateRequest is a device for the time of one hawkBit request.
type updateRequest struct{ *request }

func (r updateRequest) Offer(ctx context.Context) (*campaign.Offer, error) {
	offer, err := r.node.Campaigns.Offer(ctx, r.ref.Device)
	return offer, IngestError(err)
}

// Answer is exempt from the hub's rate limits. An offer has few answers, and a client sends each only once.
func (r updateRequest) Answer(ctx context.Context, a campaign.Answer) error {
	_, err := r.node.Campaigns.Answer(ctx, r.ref.Device, a)
	return IngestError(err)
}

func (r updateRequest) Reported(ctx context.Context) (*device.Section, error) {
	if wait := r.Limiter.Take(throttle.TwinReads, 1); wait > 0 {
		return nil, &ingest.Throttled{What: "twin reads", Wait: wait}
	}
	doc, err := r.node.Twin(ctx, r.ref)
	if err != nil {
		return nil, IngestError(err)
	}
	return &doc.Twin.Reported, nil
}

func (r updateRequest) Report(ctx context.Context, patch []byte) error {
	if wait := r.Limiter.Take(throttle.TwinUpdates, 1); wait > 0 {
		return &ingest.Throttled{What: "twin updates", Wait: wait}
	}
	done := make(chan error, 1)
	r.node.PatchReported(ctx, r.ref, patch, r.audit(), func(_ int64, err error) { done <- err })
	select {
	case err := <-done:
		return IngestError(err)
	case <-ctx.Done():
		return ctx.Err()
	}
}
