package hubs

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/internal/plainjson"
)

// deviceJSON has the members of a device that a client can set, and those that identify its version.
type deviceJSON struct {
	DeviceID     string `json:"deviceId"`
	GenerationID string `json:"generationId,omitempty"`
	ETag         string `json:"etag,omitempty"`
	Status       string `json:"status"`
	StatusReason string `json:"statusReason,omitempty"`
	Capabilities struct {
		IoTEdge bool `json:"iotEdge"`
	} `json:"capabilities"`
	DeviceScope    string   `json:"deviceScope,omitempty"`
	ParentScopes   []string `json:"parentScopes,omitempty"`
	Authentication struct {
		Type string `json:"type"`
		Keys struct {
			Primary   string `json:"primaryKey,omitempty"`
			Secondary string `json:"secondaryKey,omitempty"`
		} `json:"symmetricKey,omitzero"`
		Thumbprints struct {
			Primary   string `json:"primaryThumbprint,omitempty"`
			Secondary string `json:"secondaryThumbprint,omitempty"`
		} `json:"x509Thumbprint,omitzero"`
	} `json:"authentication"`
	Origin *device.Origin `json:"provisioning,omitempty"` // only gemello stores this member
}

// maxVersionText limits an etag and a generation ID, which are stored in registrations.
const maxVersionText = 256

func encodeDevice(d *Device) ([]byte, error) {
	j := deviceJSON{
		DeviceID: d.DeviceID, ETag: d.ETag, Status: d.Status.String(), StatusReason: d.StatusReason,
		DeviceScope: d.DeviceScope, ParentScopes: d.ParentScopes, Origin: d.Origin,
	}
	j.Capabilities.IoTEdge = d.IoTEdge
	auth := &j.Authentication
	auth.Type = d.Auth.Type.String()
	switch d.Auth.Type {
	case device.AuthSAS:
		auth.Keys.Primary, auth.Keys.Secondary = d.Keys.Primary.Reveal(), d.Keys.Secondary.Reveal()
	case device.AuthSelfSigned:
		auth.Thumbprints.Primary, auth.Thumbprints.Secondary = d.Auth.PrimaryThumbprint, d.Auth.SecondaryThumbprint
	}
	return json.Marshal(j)
}

// decodeDevice reads a hub's response, which must be the device with the given ID.
func decodeDevice(body []byte, id string) (d Device, err error) {
	var j deviceJSON
	if err := json.Unmarshal(body, &j); err != nil {
		return d, err
	}
	d.Identity = device.Identity{
		DeviceID: j.DeviceID, GenerationID: j.GenerationID, StatusReason: j.StatusReason,
		IoTEdge: j.Capabilities.IoTEdge, DeviceScope: j.DeviceScope, ParentScopes: j.ParentScopes, Origin: j.Origin,
	}
	if j.DeviceID != id {
		return Device{}, fmt.Errorf("the linked hub's response describes a different device, %.140q", j.DeviceID)
	}
	if len(j.GenerationID) > maxVersionText {
		return Device{}, fmt.Errorf("the device's generation ID is longer than %d bytes", maxVersionText)
	}
	if d.ETag, err = bareETag(j.ETag); err != nil {
		return Device{}, err
	}
	if d.Status, err = device.ParseStatus(j.Status); err != nil {
		return Device{}, err
	}
	auth := &j.Authentication
	if auth.Type != "" {
		if d.Auth.Type, err = device.ParseAuthType(auth.Type); err != nil {
			return Device{}, err
		}
	}
	d.Auth.PrimaryThumbprint = strings.ToUpper(auth.Thumbprints.Primary)
	d.Auth.SecondaryThumbprint = strings.ToUpper(auth.Thumbprints.Secondary)
	if d.Keys.Primary, err = optionalKey(auth.Keys.Primary); err != nil {
		return Device{}, err
	}
	if d.Keys.Secondary, err = optionalKey(auth.Keys.Secondary); err != nil {
		return Device{}, err
	}
	return d, nil
}

func optionalKey(text string) (credential.Key, error) {
	if text == "" {
		return credential.Key{}, nil
	}
	return credential.ParseKey(text)
}

// bareETag removes the quotes from an etag. It refuses an etag that would not work as a condition.
func bareETag(etag string) (string, error) {
	etag = strings.Trim(strings.TrimPrefix(etag, "W/"), `"`)
	if etag == "" || etag == "*" || len(etag) > maxVersionText || strings.ContainsFunc(etag, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", errors.New("the etag is missing or invalid")
	}
	return etag, nil
}

// decodeTwin returns the tags and desired properties of a twin, without the members that a hub adds.
func decodeTwin(body []byte) (twin enrollment.Twin, etag string, err error) {
	var j struct {
		ETag       string                     `json:"etag"`
		Tags       map[string]json.RawMessage `json:"tags"`
		Properties struct {
			Desired map[string]json.RawMessage `json:"desired"`
		} `json:"properties"`
	}
	if err := json.Unmarshal(body, &j); err != nil {
		return twin, "", err
	}
	if etag, err = bareETag(j.ETag); err != nil {
		return twin, "", err
	}
	if twin.Tags, err = encodeSection(j.Tags); err == nil {
		twin.Desired, err = encodeSection(j.Properties.Desired)
	}
	return twin, etag, err
}

func encodeSection(members map[string]json.RawMessage) (json.RawMessage, error) {
	for _, added := range []string{"$metadata", "$version", "$etag"} {
		delete(members, added)
	}
	if len(members) == 0 {
		return json.RawMessage("{}"), nil
	}
	return plainjson.Marshal(members) // escapes would count against the twin's size limit
}
