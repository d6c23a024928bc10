package kinds

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/features/sensors/store"
)

func mqttRuleKind() folder.Kind {
	return folder.Kind{
		Kind: resource.MQTTRule, Dir: "mqtt", Code: []string{"devices"},
		StandIns: map[string]string{"device": folder.StandIn, "user": folder.StandIn, "login": folder.StandIn, "publish": folder.StandIn, "subscribe": folder.StandIn, "except": folder.StandIn},
		Load:     loadFlat(rights.File{}, mqttRuleItem), Delete: folder.DeleteBelow("/mqtt/rules/"),
	}
}

func mqttRuleItem(f *folder.File, d *rights.File) (*folder.Item, error) {
	r := &rules.Rule{Subject: rules.Subject{Device: d.Device, Devices: d.Devices, User: d.User, Login: d.Login}, Publish: d.Publish, Subscribe: d.Subscribe, Except: d.Except}
	err := r.Normalize()
	described := rights.Describe(r.ID(), r)
	if strings.Contains(described.YAML, folder.StandIn) { // two rules may differ only in their variables
		described.Name = f.Name
	}
	return sentItem(described, http.MethodPost, "/mqtt/rules", r), err
}

func sensorRuleKind() folder.Kind {
	return folder.Kind{
		Kind: resource.SensorRule, Dir: "mqtt/sensors", Code: []string{"template"},
		StandIns: map[string]string{"via": folder.StandIn, "tags": folder.StandIn, "ignore": folder.StandIn, "name_from": "unset"},
		Load:     loadSensorRule, Delete: folder.DeleteBelow("/mqtt/sensors/"),
	}
}

// loadSensorRule decodes the tags itself, because the configuration's decoder knows no nested values.
func loadSensorRule(f *folder.File) (*folder.Item, error) {
	var own struct{ Tags map[string]any }
	var tags *yaml.Node
	resource.Walk("", f.Root, func(key string, n *yaml.Node) bool {
		if key == "tags" {
			tags = n
		} else if n.Tag == "!!timestamp" {
			n.Tag = "!!str" // a date stays as it is written
		}
		return true
	})
	if tags != nil {
		err := f.Root.Decode(&own)
		if _, invalid := json.Marshal(own); err != nil || invalid != nil {
			return nil, f.Errorf("tags", 0, "tags must be a mapping such as {site: milan}, and no key may appear twice")
		}
		*tags = yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null", Line: tags.Line}
	}
	return loadFlat(store.Rule{Tags: own.Tags}, func(_ *folder.File, r *store.Rule) (*folder.Item, error) {
		if device.ValidID(r.Via) != nil && !store.IsLogin(r.Via) {
			return nil, errors.New("via must be the device ID of the gateway, or login/NAME for a shared login")
		}
		return sentItem(r.Describe(), http.MethodPut, "/mqtt/sensors/"+r.Name, r), r.Check()
	})(f)
}
