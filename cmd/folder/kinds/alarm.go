package kinds

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/sinks/definition"
)

func alarmKind() folder.Kind {
	return folder.Kind{
		Kind: resource.Alarm, Dir: "alarms", Load: loadAlarm, Delete: folder.DeleteBelow("/alarm-rules/"),
		Code:     []string{"when", "clear", "devices", "key", "timestamp_by"},
		StandIns: map[string]string{"topic": folder.StandIn, "notify": folder.StandIn, "escalate": "1h=" + folder.StandIn, "silent": "1h"},
	}
}

func loadAlarm(f *folder.File) (*folder.Item, error) {
	rule := alarm.Rule{Name: f.Stem()}
	if _, err := decodeSectionItem(f, "alarms", &rule); err != nil {
		return nil, err
	}
	if rule.EscalationSink() == folder.StandIn && slices.Contains(rule.Notify, folder.StandIn) {
		rule.Escalate = "" // a rule cannot name the same sink twice
	}
	rule, err := conditions.Check(rule)
	if wrong, ok := errors.AsType[*alarm.RuleError](err); ok {
		return nil, f.Errorf(wrong.Key(), wrong.Line, "%s: %s", wrong.Key(), wrong.Msg)
	}
	item := &folder.Item{Resource: conditions.Describe(rule), Definition: &rule}
	item.Check = func(all *folder.Folder) error {
		for _, read := range item.Uses().Reads {
			if sink := all.Find(read.Ref); read.Kind == resource.Sink && sink != nil && !sink.Definition.(*definition.Sink).Alarms {
				return f.Errorf(read.Key, 0, "%s is not an alarm sink; give it alarms: true instead of a topic, or name another sink", read.Name)
			}
		}
		return nil
	}
	item.Put = func(ctx context.Context, call *folder.Call) error {
		var out struct{ Warnings []string }
		err := call.Send(ctx, http.MethodPut, "/alarm-rules/"+rule.Name, nil, &rule, &out)
		if !call.DryRun { // until then, the hub may lack the rule's topic and types
			for _, warning := range out.Warnings {
				if !strings.Contains(warning, item.Title()) {
					warning = item.Title() + ": " + warning
				}
				call.Effect.Warnings = append(call.Effect.Warnings, warning)
			}
		}
		return err
	}
	return item, err
}

// decodeSectionItem decodes one item of a section of the configuration file, with or without the section and its
// list around the item. It makes the item the file's root, and returns what precedes the keys of its variables.
func decodeSectionItem(f *folder.File, section string, into any) (prefix string, err error) {
	if pair := f.Root.Content; len(pair) == 2 && pair[0].Value == section && pair[1].Kind == yaml.SequenceNode {
		f.Root, prefix = pair[1], section
	}
	if f.Root.Kind == yaml.SequenceNode {
		if len(f.Root.Content) != 1 {
			return "", f.Errorf("", 0, "the file has %d resources; give each resource its own file", len(f.Root.Content))
		}
		f.Root, prefix = f.Root.Content[0], prefix+"[0]."
	}
	return prefix, config.DecodeNode(f.Name, "", f.Root, reflect.ValueOf(into).Elem(), map[string]string{})
}
