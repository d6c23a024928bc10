package folder

import (
	"fmt"
	"path"
	"strings"

	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/shellword"
)

// The name of an MQTT rule is a hash of its content, so an edit of its file creates another rule.

// earlierRule returns the rule that a file had before one of its settings was edited, or nil. The folder has either
// applied that rule, or got it by an export, which names each file after its rule.
func (p *Plan) earlierRule(item *Item, hub *resourceapi.List) *resourceapi.Entry {
	for i := range hub.Resources {
		e := &hub.Resources[i]
		if e.Kind != resource.MQTTRule || p.folder.Find(e.Ref) != nil {
			continue
		}

		wasInFolder := p.hasApplied(e) || path.Base(item.File.path) == e.Name+".yaml"
		if wasInFolder && differInOneLine(e.YAML, item.YAML) {
			return e
		}
	}
	return nil
}

func (p *Plan) hasApplied(e *resourceapi.Entry) bool {
	return p.folder.Name != "" && e.Origin.Folder == p.folder.Name
}

func differInOneLine(a, b string) bool {
	before, after := strings.Split(a, "\n"), strings.Split(b, "\n")
	if len(before) != len(after) {
		return false
	}

	differences := 0
	for i := range before {
		if before[i] != after[i] {
			differences++
		}
	}
	return differences == 1
}

// describeNewRule adds the edited setting of a new rule to its effect, or else all of its settings.
func (p *Plan) describeNewRule(s *Step, effect *resource.Effect) {
	if s.earlier == nil {
		effect.Changes = resource.Compare(&resource.Resource{}, s.item.Resource)
		return
	}

	effect.Changes = resource.Compare(&s.earlier.Resource, s.item.Resource)
	if !p.hasApplied(s.earlier) { // so --prune does not delete it
		effect.Warnings = append(effect.Warnings, fmt.Sprintf("the %s, which %s had before the edit, keeps its rights; to remove them, run '%s'",
			s.earlier.Title(), s.item.File.Name, shellword.Gemello("mqtt", "revoke").Operands(s.earlier.Name)))
	}
}
