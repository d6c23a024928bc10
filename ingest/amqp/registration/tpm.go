package registration

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/gemello/gemello/device/enrollment/tpm"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Each SASL TPM message begins with a control byte (azure-iot-wire 10.5).
const (
	controlNone         = 0x00
	controlFirstSegment = 0x80 // a segment with the sequence number 0
	controlLastSegment  = 0xC1 // the last segment, with the sequence number 1
)

const (
	// signInTimeout is how long the registrar may take to check credentials.
	signInTimeout = 10 * time.Second
	// activationTimeout is how long a device may take to answer the challenge. A TPM chip needs several
	// seconds, and Java's SDK sleeps for four more.
	activationTimeout = time.Minute
)

// Mechanism implements peer.Negotiator.
func (h *handler) Mechanism() codec.Symbol { return "TPM" }

// Negotiate implements peer.Negotiator:
//
//	client: 00 SCOPE 00 ID 00 endorsement key      server: 00
//	client: 00 storage root key                    server: 80 first half of the activation blob
//	client: 00                                     server: C1 second half
//	client: 00 SAS token                           server: the outcome
//
// The blob has exactly two segments, because Java's SDK accepts no other number.
//
// The SDKs for Node and Java expect the outcome only at the end, and Node never calls back if it comes
// earlier. So a TPM that gets no challenge from the registrar gets a blob with a random secret, and is
// refused at the end. The client thereby also cannot tell which IDs are enrolled.
func (h *handler) Negotiate(x peer.Exchange, response []byte) error {
	n, endorsementKey, err := parseTPMInit(response)
	if err != nil {
		return err
	}
	credentials := h.credentials(n)
	credentials.EndorsementKey = endorsementKey
	if credentials.StorageRootKey, err = challenge(x, controlNone, nil); err != nil {
		return err
	}
	blob, refusal := h.activationBlob(credentials)
	if blob == nil {
		return refusal
	}
	x.Allow(activationTimeout)
	if _, err := challenge(x, controlFirstSegment, blob[:len(blob)/2]); err != nil {
		return err
	}
	token, err := challenge(x, controlLastSegment, blob[len(blob)/2:])
	if refusal != nil {
		return refusal
	}
	if err != nil {
		return err
	}
	credentials.Token = string(token)
	ctx, cancel := context.WithTimeout(context.Background(), signInTimeout)
	defer cancel()
	return h.signIn(ctx, credentials)
}

// activationBlob returns the registrar's challenge. If there is none, it returns the reason, together
// with a blob that has a random secret if the applicant's keys are usable.
func (h *handler) activationBlob(credentials ingest.Applicant) (blob []byte, refusal error) {
	ctx, cancel := context.WithTimeout(context.Background(), signInTimeout)
	defer cancel()
	blob, err := h.o.Registrar.Challenge(ctx, &credentials)
	if err == nil {
		return blob, nil
	}
	blob, _ = tpm.Wrap(rand.Reader, credentials.EndorsementKey, credentials.StorageRootKey, []byte(rand.Text())) // nil if a key is unusable
	return blob, signInError(err)
}

// parseTPMInit reads the first message of the client.
func parseTPMInit(message []byte) (n name, endorsementKey []byte, err error) {
	parts := bytes.SplitN(message, []byte{0}, 4)
	if len(parts) != 4 || len(parts[0]) != 0 {
		return n, nil, errors.New("the SASL TPM init frame must contain the ID scope, the registration ID and the endorsement key, each after a zero byte")
	}
	return newName(string(parts[1]), string(parts[2])), parts[3], nil
}

// challenge sends a message to the client, and returns the client's answer without its control byte.
func challenge(x peer.Exchange, control byte, data []byte) ([]byte, error) {
	response, err := x.Challenge(append([]byte{control}, data...))
	if err != nil {
		return nil, err
	}
	if len(response) == 0 || response[0] != controlNone {
		return nil, errors.New("a SASL TPM response must begin with a zero byte")
	}
	return response[1:], nil
}
