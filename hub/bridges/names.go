package bridges

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/bridge"
)

const (
	claimTimeout  = 10 * time.Second
	claimAttempts = 5
)

// twins reads and changes device twins.
type twins interface {
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	PatchTwin(ctx context.Context, c device.TwinChange) (device.Document, error)
}

// nameStore keeps the name under which a device publishes in a tag of the device's twin.
//
// A table in memory would let two names share a device after a restart, or when they arrive at
// different nodes. The twin's etag decides between nodes, the name is deleted with the device, and
// an operator can see and reset the name with the usual commands.
type nameStore struct {
	ctx    context.Context
	twins  twins
	lookup func(deviceID string) bridged
	now    func() time.Time

	mu    sync.Mutex           // guards known; nothing is called while it is held
	known map[string]knownName // by device ID
}

type knownName struct {
	name string
	read time.Time
}

func (s *nameStore) Claim(deviceID, name string, valid func(name string) bool) (string, error) {
	if err := s.lookup(deviceID).Err; err != nil {
		return "", err
	}
	now := s.now()
	s.mu.Lock()
	k, ok := s.known[deviceID]
	s.mu.Unlock()
	if age := now.Sub(k.read); ok && (age < bridgeDistrust || k.name == name && age < bridgeTrust) {
		return k.name, nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, claimTimeout)
	defer cancel()
	holder, err := s.claim(ctx, deviceID, name, valid)
	for attempt := 1; attempt < claimAttempts && errors.Is(err, device.ErrPrecondition); attempt++ {
		holder, err = s.claim(ctx, deviceID, name, valid)
	}
	switch {
	case errors.Is(err, device.ErrPrecondition):
		return "", fmt.Errorf("the MQTT bridge cannot set the tag %s, because the twin of device %s keeps changing: %w", bridge.NameTag, deviceID, err)
	case errors.Is(err, device.ErrNotFound):
		return "", fmt.Errorf("%w: device %s", ingest.ErrNotFound, deviceID)
	case errors.Is(err, device.ErrArgument), errors.Is(err, device.ErrFormat), errors.Is(err, device.ErrTooLarge):
		return "", fmt.Errorf("%w: cannot set the tag %s of device %s: %w", ingest.ErrInvalid, bridge.NameTag, deviceID, err)
	case err != nil:
		return "", admission.IngestError(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.known) >= maxBridged {
		clear(s.known)
	}
	s.known[deviceID] = knownName{holder, now}
	return holder, nil
}

// claim makes one attempt. It fails with device.ErrPrecondition if the twin changes meanwhile.
func (s *nameStore) claim(ctx context.Context, deviceID, name string, valid func(name string) bool) (string, error) {
	doc, err := s.twins.Twin(ctx, device.Ref{Device: deviceID})
	if err != nil {
		return "", err
	}
	var holder string
	tag, _ := doc.Twin.Tags.Members().Member(bridge.NameTag, false)
	if tag.Exists() && json.Unmarshal(tag.AppendJSON(nil), &holder) == nil && (holder == name || valid(holder)) {
		return holder, nil
	}
	patch, err := json.Marshal(map[string]any{"tags": map[string]string{bridge.NameTag: name}})
	if err != nil {
		return "", err
	}
	_, err = s.twins.PatchTwin(ctx, device.TwinChange{
		DeviceID: deviceID, Body: patch, IfMatch: doc.Twin.ETag(),
		Audit: device.Audit{Actor: "node", Credential: "configuration", Address: "local", RequestID: "bridge"},
	})
	return name, err
}
