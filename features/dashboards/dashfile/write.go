package dashfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/features/dashboards/definition"
)

// Format returns the file of a normalized dashboard. It leaves out the values that are defaults.
func Format(d *definition.Dashboard) ([]byte, error) {
	var root yaml.Node
	var out bytes.Buffer
	err := root.Encode(d.Brief())
	if err == nil {
		arrange(&root)
		encoder := yaml.NewEncoder(&out)
		encoder.SetIndent(2)
		err = errors.Join(encoder.Encode(&root), encoder.Close())
	}
	if err != nil {
		return nil, fmt.Errorf("cannot write the dashboard %s as YAML: %w", d.Name, err)
	}
	return out.Bytes(), nil
}

// arrange puts each query of a panel into a block, where it needs no quotes, and each threshold on one line.
func arrange(root *yaml.Node) {
	for _, panel := range member(root, "panels").Content {
		for _, key := range []string{"sql", "devices"} {
			// The library does not write a block correctly if its text begins with white space.
			if text := member(panel, key); text != nil && strings.TrimSpace(text.Value) == text.Value {
				text.Style, text.Value = yaml.LiteralStyle, text.Value+"\n"
			}
		}
		if thresholds := member(panel, "thresholds"); thresholds != nil {
			for _, t := range thresholds.Content {
				t.Style = yaml.FlowStyle
			}
		}
	}
}
