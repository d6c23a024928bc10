package hawkbit

import (
	"context"
	"io"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/ingest"
)

// Credentials are what a request signs in with. A TargetToken is in Key, and a SAS token is in Token.
type Credentials struct {
	ingest.Credentials
	// PolicyKey is a GatewayToken: the key of a shared access policy whose name the client does not send.
	PolicyKey string
}

// Hub authenticates requests and opens images. Its errors are those of package ingest, and any other
// error means that the hub is unavailable for now.
type Hub interface {
	// Admit verifies the credentials of one request.
	Admit(ctx context.Context, c Credentials) (Device, error)
	// Open returns the content of an image, which can be read until ctx ends. The error is
	// ingest.ErrNotFound if the image's file is missing.
	Open(ctx context.Context, image campaign.Image) (io.ReadSeekCloser, error)
}

// Device is what an authenticated request may read and change. A read sees every change that has returned.
type Device interface {
	// Offer returns the device's latest offer, or nil if the device never had one. The offer comes from
	// the campaign's row and never from the twin, which services can write.
	Offer(ctx context.Context) (*campaign.Offer, error)
	// Answer applies the device's answer to an offer. The row and the twin change together, and only if
	// the answer gives the current offer a new status. Any other answer has no effect and is no error.
	Answer(ctx context.Context, a campaign.Answer) error
	// Reported returns the device's reported properties.
	Reported(ctx context.Context) (*device.Section, error)
	// Report merges a patch into the reported properties.
	Report(ctx context.Context, patch []byte) error
}
