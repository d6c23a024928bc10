package forwarded

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgebatch"
)

// message is a message of a batch with the hub's decision about it.
type message struct {
	registry.Forwarded
	// payer is whose rate limit the message counts against: the sender's, or the gateway's if the hub has no
	// such sender. A gateway gains nothing by making up senders.
	payer device.Ref
}

const (
	// creationTimeRoom is what the gateway's $.ctime may add to a message that was at the limits.
	creationTimeRoom = 64
	// maxModel bounds a model ID, which a device sends in its user name or as a property of a link.
	maxModel = 64 << 10
	// maxListed bounds the senders of one batch that are added to the node's list of refusals.
	maxListed = 100
)

// identity returns the gateway's identity, or an error if the gateway may not send batches.
func (u *Uplink) identity() (registry.Sender, error) {
	ref := device.Ref{Device: u.gateway}
	senders, err := u.receiver.o.Node.Senders(u.ctx, []device.Ref{ref})
	self := senders[ref]
	if err == nil && (!self.IoTEdge || self.Disabled) {
		err = fmt.Errorf("%w: %s is not an enabled edge device, so it cannot forward messages; use a device that was created with --edge", ingest.ErrUnauthorized, u.gateway)
		u.refused(u.gateway, "batch", err)
	}
	return self, err
}

// judge decides for each message of a batch whether it is telemetry or a dead letter.
func (u *Uplink) judge(batch *edgebatch.Batch, self registry.Sender) ([]message, error) {
	refs := map[device.Ref]bool{}
	for i := range batch.Messages {
		if ref := refOf(&batch.Messages[i]); !refs[ref] && ref.Valid() == nil {
			refs[ref] = true
		}
	}
	senders, err := u.receiver.o.Node.Senders(u.ctx, slices.Collect(maps.Keys(refs)))
	if err != nil {
		return nil, err
	}
	messages := make([]message, len(batch.Messages))
	var scratch []byte
	for i := range batch.Messages {
		in, m := &batch.Messages[i], &messages[i]
		ref := refOf(in)
		sender := senders[ref]
		scratch = appendIdentifying(scratch[:0], in)
		item := devices.BatchItem{Offset: in.Offset, Sum: crc32.Update(crc32.ChecksumIEEE(scratch), crc32.IEEETable, in.Body)}
		m.Place = devices.BatchPlace{Batch: uint64(batch.ID), Previous: uint64(batch.Previous), BatchItem: item}
		m.Telemetry = registry.Telemetry{
			DeviceID: in.Device, ModuleID: in.Module, Bag: in.Bag, Auth: authOf(in), GenerationID: sender.Generation, ModelID: in.Model, Body: in.Body,
		}
		m.payer = device.Ref{Device: u.gateway}
		if refs[ref] {
			m.Reason, m.Detail = u.checkSender(in, sender, self.Scope)
		} else {
			m.DeviceID, m.ModuleID = "", ""
			m.Reason, m.Detail = partition.ReasonMalformed, fmt.Sprintf("the sender %.140q is not a valid ID", ref)
		}
		if m.Reason == "" {
			m.Reason, m.Detail = checkContent(in)
		}
		if m.Reason != "" {
			m.Detail = fmt.Sprintf("gateway %s forwarded a message that the hub refused: %s", u.gateway, m.Detail)
			m.Body = m.Body[:min(len(m.Body), ingest.MaxMessage)] // or the log might refuse the record, and the batch with it
		} else if sender.Generation != "" {
			m.payer = ref
		}
	}
	return messages, nil
}

func refOf(m *edgebatch.Message) device.Ref { return device.Ref{Device: m.Device, Module: m.Module} }

// appendIdentifying appends what the checksum of a message covers before the body.
func appendIdentifying(dst []byte, m *edgebatch.Message) []byte {
	for _, s := range [...]string{m.Device, m.Module, m.Bag} {
		dst = append(append(dst, s...), 0)
	}
	return dst
}

// checkSender returns why the gateway may not send a message in the sender's name, or empty strings.
//
// The gateway vouches for its own modules: their identities are made on the gateway, and the messages of a
// module may still be waiting when a deployment has removed the module.
func (u *Uplink) checkSender(m *edgebatch.Message, s registry.Sender, scope string) (reason, detail string) {
	edge := admission.Edge{ID: u.gateway, Scope: scope}
	switch {
	case m.Device == u.gateway:
	case !s.DeviceExists:
		return partition.ReasonDeleted, fmt.Sprintf("device %s was deleted or never existed", m.Device)
	case edge.Holds(&device.Identity{DeviceID: m.Device, IoTEdge: s.IoTEdge, ParentScopes: s.ParentScopes}, m.Module) != nil:
		return partition.ReasonForeign, fmt.Sprintf("%s is not a child of this gateway", refOf(m))
	case s.Generation == "":
		return partition.ReasonDeleted, fmt.Sprintf("module %s was deleted or never existed", refOf(m))
	case m.Generation != "" && m.Generation != s.Generation:
		return partition.ReasonDeleted, fmt.Sprintf("%s was deleted and created again; this message is from the deleted identity", refOf(m))
	case s.Disabled:
		return partition.ReasonDisabled, fmt.Sprintf("device %s is disabled", m.Device)
	}
	return "", ""
}

// checkContent returns why no device could have sent a message, or empty strings.
func checkContent(m *edgebatch.Message) (reason, detail string) {
	if len(m.Bag) > ingest.MaxBag+creationTimeRoom || len(m.Model) > maxModel {
		return partition.ReasonTooLarge, fmt.Sprintf("its properties or its model ID exceed %d or %d bytes", ingest.MaxBag, maxModel)
	}
	size := len(m.Body)
	for pair := range strings.SplitSeq(m.Bag, "&") { // one by one, because CheckBag leaves no room for $.ctime
		n, err := ingest.CheckBag(pair)
		if err != nil {
			return partition.ReasonMalformed, err.Error()
		}
		size += n
	}
	if size > ingest.MaxMessage+creationTimeRoom {
		return partition.ReasonTooLarge, fmt.Sprintf("it has %d bytes of body and properties; at most %d are allowed", size, ingest.MaxMessage)
	}
	return "", ""
}

// authOf returns the credential that the log records for a message. A gateway may say whether the sender
// used a key or a certificate, but it cannot claim a credential of the hub.
func authOf(m *edgebatch.Message) string {
	sas, x509 := "device;sas", "device;x509"
	if m.Module != "" {
		sas, x509 = "module;sas", "module;x509"
	}
	if strings.HasSuffix(m.Auth, ";x509") {
		return x509
	}
	return sas
}

// listRefused adds the senders of dead letters to the node's list of refusals, once for each reason.
func (u *Uplink) listRefused(messages []message) {
	type entry struct {
		ref    device.Ref
		reason string
	}
	listed := map[entry]bool{}
	for i := range messages {
		m := &messages[i]
		if e := (entry{device.Ref{Device: m.DeviceID, Module: m.ModuleID}, m.Reason}); m.Reason != "" && !listed[e] && len(listed) < maxListed {
			listed[e] = true
			u.refused(e.ref.String(), m.Reason, errors.New(m.Detail+"; the message is in the dead-letter topic"))
		}
	}
}

func (u *Uplink) refused(client, cause string, err error) {
	u.receiver.o.Refused(ingest.Refusal{Listener: u.listener, Client: client, Remote: u.remote, Cause: cause, Err: ingest.NamingOther(err)})
}
