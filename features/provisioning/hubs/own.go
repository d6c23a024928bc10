package hubs

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
)

// Registry is the device registry of the own hub.
type Registry interface {
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	PutIdentity(ctx context.Context, c device.Change) (device.Entry, error)
	DeleteIdentity(ctx context.Context, ref device.Ref, ifMatch string, a device.Audit) error
	PatchTwin(ctx context.Context, c device.TwinChange) (device.Document, error)
}

// errNoETag keeps a step whose etag is missing from becoming an unconditional change.
var errNoETag = fmt.Errorf("the device was not changed, because provisioning has no etag with which to detect a concurrent change%.0w", device.ErrPrecondition)

// own is the hub that this node belongs to.
type own struct {
	registry Registry
	sealer   *credential.Sealer
}

func (h *own) Device(ctx context.Context, id string) (Device, error) {
	doc, err := h.registry.Twin(ctx, device.Ref{Device: id})
	if err != nil {
		return Device{}, err
	}
	return h.open(doc.Identity)
}

func (h *own) open(id device.Identity) (Device, error) {
	keys, err := h.sealer.OpenDevice(&id)
	return Device{id, keys}, err
}

func (h *own) Create(ctx context.Context, d Device, twin enrollment.Twin, a device.Audit) (Device, bool, error) {
	c := device.Change{Audit: a}
	if !twin.IsZero() {
		c.Twin = twin.Body()
	}
	created, err := h.put(ctx, d, c)
	return created, err == nil, err
}

func (h *own) Update(ctx context.Context, d Device, a device.Audit) (Device, error) {
	if d.ETag == "" {
		return Device{}, errNoETag
	}
	return h.put(ctx, d, device.Change{IfMatch: d.ETag, Audit: a})
}

func (h *own) put(ctx context.Context, d Device, c device.Change) (Device, error) {
	c.Wanted = d.Identity
	if err := h.sealer.SealDevice(&c.Wanted, d.Keys); err != nil {
		return Device{}, err
	}
	e, err := h.registry.PutIdentity(ctx, c)
	if err != nil {
		return Device{}, asFinal(err)
	}
	return h.open(e.Identity)
}

func (h *own) Delete(ctx context.Context, id, etag string, a device.Audit) error {
	if etag == "" {
		return errNoETag
	}
	return h.registry.DeleteIdentity(ctx, device.Ref{Device: id}, etag, a)
}

func (h *own) Twin(ctx context.Context, id string) (enrollment.Twin, string, error) {
	doc, err := h.registry.Twin(ctx, device.Ref{Device: id})
	if err != nil {
		return enrollment.Twin{}, "", err
	}
	t := &doc.Twin
	return enrollment.Twin{Tags: t.Tags.AppendDocument(nil), Desired: t.Desired.AppendDocument(nil)}, t.ETag(), nil
}

func (h *own) ReplaceTwin(ctx context.Context, id string, twin enrollment.Twin, etag string, a device.Audit) error {
	if etag == "" {
		return errNoETag
	}
	_, err := h.registry.PatchTwin(ctx, device.TwinChange{DeviceID: id, Body: twin.Body(), Replace: true, IfMatch: etag, Audit: a})
	return asFinal(err)
}

// asFinal marks the registry's other permanent refusals as device.ErrArgument, as Hub promises.
func asFinal(err error) error {
	if errors.Is(err, device.ErrScope) || errors.Is(err, device.ErrFormat) {
		return &hubError{err.Error(), []error{err, device.ErrArgument}}
	}
	return err
}

// hubError is an error with its own text that matches each of the given errors.
type hubError struct {
	text  string
	kinds []error
}

func (e *hubError) Error() string   { return e.text }
func (e *hubError) Unwrap() []error { return e.kinds }
