package mapping

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping/batch"
)

const (
	maxNameParts = 8
	// keyPart stands for the keys of an object, unless the template has a placeholder of that name.
	keyPart = "{key}"
)

// NameParts says where the parts of a sensor's name come from. Each is the path of a member, a placeholder of
// the template in braces, {key}, or a path under it, such as {key}.Id. In JSON, a single part is a string.
type NameParts []string

// MarshalJSON writes a single part as earlier releases read it.
func (n NameParts) MarshalJSON() ([]byte, error) {
	if len(n) == 1 {
		return json.Marshal(n[0])
	}
	return json.Marshal([]string(n))
}

// UnmarshalJSON reads a string or a list.
func (n *NameParts) UnmarshalJSON(text []byte) error {
	if text[0] != '"' {
		return json.Unmarshal(text, (*[]string)(n))
	}

	*n = NameParts{""}
	return json.Unmarshal(text, &(*n)[0])
}

// Given returns the parts, or nil for the empty text with which a user sets none.
func (n NameParts) Given() NameParts {
	if len(n) == 1 && n[0] == "" {
		return nil
	}
	return n
}

// namePart is one source of a name. Without a placeholder and a path, that is the element's key.
type namePart struct {
	placeholder, path string
	byKeys            bool // the elements are the members of an object
}

// compileName sets the pattern's parts. named says that the template has {deviceId}, which is the first part.
func (p *Pattern) compileName(from NameParts, named bool) error {
	if named {
		p.parts = []namePart{{placeholder: deviceIDName}}
	}

	for _, text := range from {
		part, err := p.parsePart(text)
		switch {
		case err != nil:
			return err
		case slices.Contains(p.parts, part):
			return fmt.Errorf("%.80q is a part of the name already; remove it from --name-from", text)
		}

		p.parts = append(p.parts, part)
		p.byKeys = p.byKeys || part.byKeys
		p.readsPayload = p.readsPayload || part.placeholder == ""
	}

	switch {
	case len(p.parts) == 0:
		return errors.New("the rule names no sensor; write {deviceId} in the topic template, or name a member of the payload with --name-from")
	case len(p.parts) > maxNameParts:
		return fmt.Errorf("a sensor's name can have at most %d parts; use --name-from less often", maxNameParts)
	case p.each != "" && !p.readsPayload:
		return errors.New("--each requires --name-from with a member or {key}; to read the array of one sensor, set each in the driver of its device type")
	}
	return nil
}

func (p *Pattern) parsePart(text string) (namePart, error) {
	if path, isUnderKey := strings.CutPrefix(text, keyPart+"."); isUnderKey {
		return namePart{path: path, byKeys: true}, checkPath(path)
	}

	isInBraces := strings.HasPrefix(text, "{") && strings.HasSuffix(text, "}")
	if !isInBraces {
		return namePart{path: text}, checkPath(text)
	}

	name := text[1 : len(text)-1]
	switch {
	case p.Template.addToName(name):
		return namePart{placeholder: name}, nil
	case text == keyPart:
		return namePart{byKeys: true}, nil
	}
	return namePart{}, fmt.Errorf("the topic template has no placeholder %.80s; write it at a level of the template, or use {key} for the keys of an object", text)
}

func checkPath(path string) error {
	hasEmptyName := slices.Contains(strings.Split(path, "."), "")
	if hasEmptyName || strings.HasPrefix(path, "$.") || strings.ContainsAny(path, "[]") {
		return fmt.Errorf("%.80q is not the path of a member; join the names with dots, as in tags.machine", path)
	}
	return nil
}

// JoinsNames reports whether the names of sensors have several parts.
func (p *Pattern) JoinsNames() bool { return len(p.parts) > 1 }

// namer finds the names in one publication.
type namer struct {
	parts []namePart
	match *Match

	// The texts of the outer members of one document, by path.
	in    *batch.Document
	outer map[string]string
}

// name returns the name of an element's sensor, or "" if the first part is missing. e is nil if all parts come
// from the topic.
//
// Colons join the parts. Missing parts at the end are left out, so a host's memory stays with the host while each
// of its disks is a sensor. Only the last part may have a colon as it is, which keeps a:b and c apart from a and b:c.
func (n *namer) name(e *batch.Element) string {
	first := n.text(n.parts[0], e)
	if first == "" || len(n.parts) == 1 {
		return first
	}

	texts := []string{first}
	for _, part := range n.parts[1:] {
		texts = append(texts, n.text(part, e))
	}
	for i := range len(texts) - 1 {
		texts[i] = strings.ReplaceAll(strings.ReplaceAll(texts[i], "%", "%25"), ":", "%3A")
	}

	for texts[len(texts)-1] == "" {
		texts = texts[:len(texts)-1]
	}
	return strings.Join(texts, ":")
}

func (n *namer) text(part namePart, e *batch.Element) string {
	switch {
	case part.placeholder == deviceIDName:
		return n.match.Name
	case part.placeholder != "":
		i := slices.IndexFunc(n.match.Properties, func(p ingest.Property) bool { return p.Key == part.placeholder })
		return n.match.Properties[i].Value
	case part.path == "":
		return e.Key
	}

	// An outer member alone would give all elements one name, so it counts only as one of several parts.
	if own := e.Text(part.path); own != "" || len(n.parts) == 1 {
		return own
	}
	return n.outerText(e.In, part.path)
}

func (n *namer) outerText(in *batch.Document, path string) string {
	if n.in != in {
		n.in, n.outer = in, map[string]string{}
	}

	if _, known := n.outer[path]; !known {
		n.outer[path] = in.Text(path)
	}
	return n.outer[path]
}
