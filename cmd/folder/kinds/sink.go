package kinds

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/delivery/sinkfile"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/webhook"
)

func sinkKind() folder.Kind {
	standIns := map[string]string{
		"webhook": "https://example.com", "files": "s3://example", "email": "nobody@example.com", "action": definition.ActionCommand,
		"alarms": "true", "kafka": "localhost:9092", "kafka_tls": "true", "kafka_sasl": "PLAIN", "kafka_extensions": "name=value",
		"headers": "Content-Type: text/plain", // the real headers may allow a template that is not JSON
	}
	for _, key := range []string{
		"topic", "key", "postgres", "smtp", "mqtt", "mqtt_topic", "mqtt_response_topic", "kafka_topic", "kafka_ca", "kafka_cert", "kafka_user", "kafka_token_url",
	} {
		standIns[key] = folder.StandIn
	}
	return folder.Kind{
		Kind: resource.Sink, Dir: "sinks", Code: []string{"template"}, StandIns: standIns, Load: loadSink, Delete: folder.DeleteBelow("/sinks/"),
		Caution: func(r *resource.Resource) string {
			if strings.Contains(r.YAML, "\nwebhook:") && strings.Contains(r.YAML, "\ntemplate") {
				return "the template of the " + r.Title() + " is exported as it is; check that it contains no key before you share the folder"
			}
			return ""
		},
	}
}

func loadSink(f *folder.File) (*folder.Item, error) {
	d := &definition.Sink{Name: f.Stem()}
	prefix, err := decodeSectionItem(f, "sinks", d)
	if wrong, ok := errors.AsType[*config.Error](err); ok {
		wrong.Value = resource.Hidden // as for headers that are written as a mapping
	}
	if err != nil {
		return nil, err
	}
	d.Key = slices.DeleteFunc(d.Key, func(column string) bool { return column == folder.StandIn })
	read := func(name string) (string, error) { return f.Text(name, nil) }
	isFinal := func(key, value string) bool { // a template that an export writes out may begin with @
		return f.IsVariable(prefix+key) || (key == "template" && !sinkfile.FitsFile(value))
	}
	wrong := d.ReadFiles(read, isFinal, "secrets are not allowed in the sink's file; use a variable such as ${PASSWORD}, or")
	if wrong == nil {
		wrong = compileSink(*d)
	}
	if wrong != nil {
		return nil, f.Errorf(wrong.Key, 0, "%w", wrong)
	}
	return &folder.Item{Resource: sinkfile.Describe(*d, true), Definition: d, Put: func(ctx context.Context, call *folder.Call) error {
		restart := call.Planned != nil && len(call.Planned.Losses) > 0
		return call.Send(ctx, http.MethodPut, "/sinks/"+d.Name, url.Values{"restart": {strconv.FormatBool(restart)}}, d, nil)
	}}, nil
}

// compileSink makes the checks that need neither a hub nor the destination.
func compileSink(d definition.Sink) *definition.Error {
	if wrong := d.Validate(); wrong != nil {
		return wrong
	}
	if _, wrong := sinkfile.Uses(&d); wrong != nil {
		return wrong
	}
	if _, err := rows.ParseColumns(d.Columns); err != nil {
		return &definition.Error{Key: "columns", Reason: err.Error()}
	}
	if _, err := d.ActionLimits(); d.Action != "" && err != nil {
		return &definition.Error{Key: "action", Reason: err.Error()}
	}
	if err := webhook.CheckURL(d.Webhook, true); d.Webhook != "" && err != nil {
		return &definition.Error{Key: "webhook", Reason: err.Error()}
	}
	return nil
}
