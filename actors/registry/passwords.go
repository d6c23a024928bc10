package registry

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
)

// SealPasswords returns a JSON document with the registry passwords of edge deployments sealed.
// Every caller that stores such a document, or appends it to the device log, calls it first.
// The other documents supply missing addresses; see [password.Seal].
func (reg *Registry) SealPasswords(document []byte, others ...[]byte) ([]byte, error) {
	if reg.options.Sealer == nil || len(document) == 0 {
		return document, nil
	}
	return password.Seal(reg.options.Sealer, document, others...)
}

// SealPasswordsFor is like SealPasswords for a change to the deployment of one device, whose current
// deployment supplies missing addresses. An account that has no address there either is unused, as in
// many templates of manifests, so its password is sealed for no registry.
func (reg *Registry) SealPasswordsFor(ctx context.Context, deviceID string, document []byte) ([]byte, error) {
	sealed, err := reg.SealPasswords(document)
	if !errors.Is(err, password.ErrNoAddress) {
		return sealed, err
	}
	agent, err := reg.Twin(ctx, device.Ref{Device: deviceID, Module: password.Module})
	if err != nil {
		return nil, err
	}
	return password.SealCopy(reg.options.Sealer, document, agent.Twin.Desired.AppendDocument(nil))
}

// sealedBody returns the body for a control record. The device log keeps even the records that a
// core refuses, so the passwords must be sealed here and not in the core.
func (reg *Registry) sealedBody(ctx context.Context, kind, deviceID string, body []byte, headers []partition.Header) ([]byte, error) {
	isAgent := func(h partition.Header) bool {
		return h.Key == device.HeaderModule && string(h.Value) == password.Module
	}
	switch {
	case kind == device.KindTwin && slices.ContainsFunc(headers, isAgent):
		return reg.SealPasswordsFor(ctx, deviceID, body)
	case kind == device.KindReported && slices.ContainsFunc(headers, isAgent) && reg.options.Sealer != nil && len(body) > 0:
		return password.SealCopy(reg.options.Sealer, body) // no release opens reported properties
	}
	return body, nil
}
