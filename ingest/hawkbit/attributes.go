package hawkbit

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/bodies"
)

// attributesProperty is the reported property that holds a device's configData.
const attributesProperty = "gemelloAttributes"

// needsAttributes reports whether a poll should ask for configData: the device has sent no attributes
// yet, or none since its last successful update, which may have changed them.
//
// Every accepted PUT must make this false. SWUpdate sends its attributes instead of installing an
// update for as long as the poll asks for them.
func needsAttributes(reported *device.Section) bool {
	if !member(reported.Members(), attributesProperty).Exists() {
		return true
	}
	if member(reported.Members(), campaign.Property, "status").Text() != `"`+string(campaign.RowSucceeded)+`"` {
		return false
	}
	return lastUpdated(reported, attributesProperty).Before(lastUpdated(reported, campaign.Property))
}

func member(v device.View, path ...string) device.View {
	for _, key := range path {
		v, _ = v.Member(key, false)
	}
	return v
}

// lastUpdated returns when a reported property was last written, or the zero time if it does not exist.
func lastUpdated(reported *device.Section, property string) time.Time {
	_, text := member(reported.View(), "$metadata", property).Member("$lastUpdated", false)
	at, _ := time.Parse(time.RFC3339Nano, strings.Trim(text, `"`))
	return at
}

const (
	// maxAttributeValues limits the JSON values in configData. It leaves each value four bytes of the twin.
	maxAttributeValues = 8192
	// valueBytes is about the most memory that one decoded JSON value takes.
	valueBytes = 384
)

// readAttributes returns a body that is small enough to be decoded.
func (x *exchange) readAttributes() ([]byte, error) {
	body, err := x.readBody(device.MaxPatchBytes)
	if err != nil {
		return nil, err
	}
	values := bodies.JSONValues(body, math.MaxInt)
	if values > maxAttributeValues {
		return nil, fmt.Errorf("%w: the body has %d JSON values; at most %d are allowed, so send fewer attributes", ingest.ErrTooLarge, values, maxAttributeValues)
	}
	return body, x.memory.Add(values * valueBytes)
}

// putAttributes applies the request's data to the device's attributes, in one of hawkBit's three modes.
func (x *exchange) putAttributes() error {
	body, err := x.readAttributes()
	if err != nil {
		return err
	}
	var doc struct {
		Mode string
		Data map[string]any
	}
	if err := decodeJSON(body, &doc); err != nil {
		return fmt.Errorf("%w: the body is not a valid hawkBit configData request: %w", ingest.ErrInvalid, err)
	}
	mode := cmp.Or(strings.ToLower(doc.Mode), "merge")
	if mode != "merge" && mode != "replace" && mode != "remove" {
		return fmt.Errorf("%w: the field mode is %.40q; use merge, replace or remove", ingest.ErrInvalid, doc.Mode)
	}
	if doc.Data == nil {
		return fmt.Errorf("%w: the request body must contain a JSON object in the field 'data'", ingest.ErrInvalid)
	}
	if err := x.retry(func() error { return x.writeAttributes(mode, doc.Data) }); err != nil {
		return err
	}
	return x.respond(http.StatusOK, nil)
}

// writeAttributes patches the twin if the attributes have changed, or if the poll asks for them.
func (x *exchange) writeAttributes(mode string, data map[string]any) error {
	reported, err := x.device.Reported(x.ctx)
	if err != nil {
		return err
	}
	var current map[string]any
	// A value that is not an object counts as no attributes, and the patch replaces it.
	_ = decodeJSON(member(reported.Members(), attributesProperty).AppendJSON(nil), &current)
	patch := attributesPatch(mode, current, data)
	changed := needsAttributes(reported)
	for name, value := range patch {
		changed = changed || !reflect.DeepEqual(value, current[name])
	}
	if !changed {
		return nil
	}
	text, err := json.Marshal(map[string]any{attributesProperty: patch})
	if err != nil {
		return fmt.Errorf("%w: cannot encode the attributes: %w", ingest.ErrInvalid, err)
	}
	if len(text) > device.MaxPatchBytes { // escapes can make the patch larger than the body
		return fmt.Errorf("%w: the attributes have %d bytes as a twin patch; at most %d are allowed", ingest.ErrTooLarge, len(text), device.MaxPatchBytes)
	}
	return x.device.Report(x.ctx, text)
}

// attributesPatch returns the twin patch that applies data to the current attributes.
func attributesPatch(mode string, current, data map[string]any) map[string]any {
	patch := map[string]any{}
	if mode == "replace" {
		for name := range current {
			patch[name] = nil
		}
	}
	for _, name := range slices.Sorted(maps.Keys(data)) { // in order, because two names can become one
		if mode == "remove" {
			patch[propertyName(name)] = nil
		} else {
			patch[propertyName(name)] = data[name]
		}
	}
	return patch
}

// propertyName replaces the characters that hawkBit allows in an attribute's name and a twin does not.
func propertyName(attribute string) string {
	return strings.Map(func(r rune) rune {
		if r == '.' || r == '$' || r == ' ' || unicode.IsControl(r) {
			return '_'
		}
		return r
	}, cmp.Or(attribute, "_"))
}

// decodeJSON is json.Unmarshal that keeps the digits of numbers.
func decodeJSON(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(into)
}
