package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// The digital twin is a view of the device twin by the conventions of IoT Plug
// and Play (azure-iot-wire 5.9): a member with "__t":"c" is a component, and a
// reported {"value":…,"ac":…,"av":…,"ad":…} acknowledges a desired property.

// digitalTwins are the operations below /digitaltwins.
func (s *Service) digitalTwins(c *rest.Call) map[string]operation {
	switch n := len(c.Path); {
	case n == 2:
		return map[string]operation{
			http.MethodGet:   {"get_digital_twin", credential.ServiceConnect, s.getDigitalTwin},
			http.MethodPatch: {"patch_digital_twin", credential.ServiceConnect, s.patchDigitalTwin},
		}
	case n == 4 && c.Word(2, "commands"):
		return map[string]operation{http.MethodPost: {"digital_twin_command", credential.ServiceConnect, s.digitalTwinCommand}}
	case n == 6 && c.Word(2, "components") && c.Word(4, "commands"):
		return map[string]operation{http.MethodPost: {"digital_twin_component_command", credential.ServiceConnect, s.digitalTwinCommand}}
	}
	return nil
}

func (s *Service) getDigitalTwin(ctx context.Context, c *rest.Call) error {
	return forRef(c, func(ref device.Ref) error {
		d, err := s.hub.Twin(ctx, ref)
		if err != nil {
			return err
		}
		body, err := digitalTwin(&d)
		if err != nil {
			return err
		}
		rest.SetETag(c.W.Header(), d.Twin.ETag())
		return c.Reply(http.StatusOK, body)
	})
}

// patchTries is how often a patch is tried while others change the twin.
const patchTries = 5

func (s *Service) patchDigitalTwin(ctx context.Context, c *rest.Call) error {
	body, err := c.Body(device.MaxPatchBytes)
	if err != nil {
		return err
	}
	ops, err := parsePatch(body)
	if err != nil {
		return err
	}
	return forRef(c, func(ref device.Ref) error {
		match := rest.IfMatch(c.R.Header)
		for try := 1; ; try++ {
			d, err := s.hub.Twin(ctx, ref)
			if err != nil {
				return err
			}
			merge, err := mergePatch(&d, ops)
			if err != nil {
				return err
			}
			// What replaces an object names the members that go, so the patch fits
			// this version of the twin alone.
			change := device.TwinChange{DeviceID: ref.Device, Body: merge, IfMatch: d.Twin.ETag(), Audit: c.Audit}
			if match != "" && match != "*" {
				change.IfMatch = match
			}
			after, err := s.hub.PatchTwin(ctx, change)
			if errors.Is(err, device.ErrPrecondition) && change.IfMatch != match && try < patchTries {
				continue
			}
			if err != nil {
				return err
			}
			rest.SetETag(c.W.Header(), after.Twin.ETag())
			c.W.Header().Set("Location", "https://"+c.R.Host+"/digitaltwins/"+c.Literal[1])
			return c.Empty(http.StatusAccepted)
		}
	})
}

// digitalTwinCommand runs a command of the device or of a component, which is
// the method COMPONENT*COMMAND.
func (s *Service) digitalTwinCommand(_ context.Context, c *rest.Call) error {
	if s.methods == nil {
		return rest.ErrNotYet
	}
	payload, err := c.Body(device.MaxMethodPayload)
	if err != nil {
		return err
	}
	m := device.MethodCall{Name: c.Path[len(c.Path)-1], Payload: bytes.TrimSpace(payload)}
	if len(c.Path) == 6 {
		m.Name = c.Path[3] + "*" + m.Name
	}
	var seconds [2]int
	for i, name := range []string{"connectTimeoutInSeconds", "responseTimeoutInSeconds"} {
		if v := c.R.URL.Query().Get(name); v != "" {
			n, err := strconv.Atoi(v)
			if err != nil {
				return fmt.Errorf("%w: %s must be a number of seconds, not %.20q", device.ErrArgument, name, v)
			}
			seconds[i] = n
		}
	}
	if m.ConnectTimeout, m.ResponseTimeout, err = methodTimes(seconds[0], seconds[1]); err != nil {
		return err
	}
	if err := m.Check(); err != nil {
		return err
	}
	return forRef(c, func(ref device.Ref) error {
		r, err := s.open.invoke(c, s.methods, ref, m, append([]byte(m.Name+"\x00"), payload...))
		if err != nil {
			return err
		}
		c.W.Header().Set("x-ms-command-statuscode", strconv.Itoa(r.Status))
		return c.Reply(http.StatusOK, r.Payload)
	})
}

// object is a JSON object whose numbers keep their text.
type object = map[string]any

func parseObject(b []byte) (object, error) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	var o object
	err := d.Decode(&o)
	return o, err
}

func member(o object, name string) object {
	m, _ := o[name].(object)
	return m
}

// componentMark is the member that makes an object of a twin a component.
const componentMark = "__t"

func isComponent(v any) bool {
	o, ok := v.(object)
	return ok && o[componentMark] == "c"
}

// digitalTwin is the document of a device.
func digitalTwin(d *device.Document) ([]byte, error) {
	desired, err := parseObject(d.Twin.Desired.AppendJSON(nil))
	if err != nil {
		return nil, fmt.Errorf("cannot read the desired properties: %w", err)
	}
	reported, err := parseObject(d.Twin.Reported.AppendJSON(nil))
	if err != nil {
		return nil, fmt.Errorf("cannot read the reported properties: %w", err)
	}
	version := desired["$version"]
	wanted, said := member(desired, "$metadata"), member(reported, "$metadata")
	doc := properties(desired, reported, wanted, said, version)
	doc["$dtId"] = d.Identity.DeviceID
	doc["$metadata"].(object)["$model"] = d.Twin.ModelID
	for name := range union(desired, reported) {
		if isComponent(desired[name]) || isComponent(reported[name]) {
			doc[name] = properties(member(desired, name), member(reported, name), member(wanted, name), member(said, name), version)
		}
	}
	return rest.Marshal(doc), nil
}

func union(a, b object) map[string]bool {
	names := make(map[string]bool, len(a)+len(b))
	for _, o := range []object{a, b} {
		for name := range o {
			if !strings.HasPrefix(name, "$") && name != componentMark {
				names[name] = true
			}
		}
	}
	return names
}

// properties are those of the device or of one component.
func properties(desired, reported, wanted, said object, version any) object {
	about := object{}
	out := object{"$metadata": about}
	for name := range union(desired, reported) {
		want, isWanted := desired[name]
		have, isSaid := reported[name]
		if isComponent(want) || isComponent(have) {
			continue
		}
		meta := object{}
		if isWanted {
			out[name] = want
			meta["desiredValue"], meta["desiredVersion"] = want, version
			if v := member(wanted, name)["$lastUpdatedVersion"]; v != nil {
				meta["desiredVersion"] = v
			}
			meta["lastUpdateTime"] = member(wanted, name)["$lastUpdated"]
		}
		if isSaid {
			out[name] = have
			if ack, ok := have.(object); ok && ack["ac"] != nil && ack["av"] != nil {
				out[name] = ack["value"]
				meta["ackValue"], meta["ackCode"], meta["ackVersion"] = ack["value"], ack["ac"], ack["av"]
				if ad := ack["ad"]; ad != nil {
					meta["ackDescription"] = ad
				}
			}
			meta["lastUpdateTime"] = member(said, name)["$lastUpdated"]
		}
		about[name] = meta
	}
	return out
}
