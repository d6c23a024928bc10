package registry

import (
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/password"
)

// SealPasswords returns a JSON document with the registry passwords of edge deployments sealed.
// Every caller that stores such a document, or appends it to the device log, calls it first.
func (reg *Registry) SealPasswords(document []byte) ([]byte, error) {
	if reg.options.Sealer == nil || len(document) == 0 {
		return document, nil
	}
	return password.Seal(reg.options.Sealer, document)
}

// sealedBody returns the body for a control record. The device log keeps even the records that a
// core refuses, so the passwords must be sealed here and not in the core.
func (reg *Registry) sealedBody(kind string, body []byte, headers []partition.Header) ([]byte, error) {
	isAgent := func(h partition.Header) bool {
		return h.Key == device.HeaderModule && string(h.Value) == password.Module
	}
	if (kind == device.KindTwin || kind == device.KindReported) && slices.ContainsFunc(headers, isAgent) {
		return reg.SealPasswords(body)
	}
	return body, nil
}
