package conditions

import (
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
)

// Describe returns a normalized rule as a resource.
func Describe(rule alarm.Rule) *resource.Resource {
	return &resource.Resource{
		Ref: resource.Alarm.Named(rule.Name), YAML: resource.FlatYAML(rule, alarm.Rule{Severity: alarm.Warning}),
		Uses: func() resource.Uses { return resource.Uses{Reads: readsOf(rule)} },
	}
}

func readsOf(rule alarm.Rule) []resource.Link {
	reads := []resource.Link{{Ref: resource.Topic.Named(Source(rule)), Devices: rule.Devices, Key: "topic"}}
	if c, err := Compile(rule); err == nil {
		for _, x := range c.expressions() {
			at := resource.Link{Devices: rule.Devices, Key: strings.ReplaceAll(x.flag, "-", "_")}
			for _, read := range fields.Links(x.text, []*sql.Query{x.Query}, at) {
				if read.Field != "" {
					reads = append(reads, read)
				}
			}
		}
	}
	for _, sink := range rule.Notify {
		reads = append(reads, resource.Link{Ref: resource.Sink.Named(sink), Key: "notify"})
	}
	if rule.Escalate != "" {
		reads = append(reads, resource.Link{Ref: resource.Sink.Named(rule.EscalationSink()), Key: "escalate"})
	}
	return reads
}
