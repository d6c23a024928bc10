package cli

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/textfile"
)

// twinMembers are the members of a twin as the hub and Azure's tools print it. A patch
// takes two of them; the others may stay in a document that was read, changed and given
// back.
var twinMembers = []string{
	"tags", "properties", "deviceId", "moduleId", "etag", "deviceEtag", "version", "status", "statusReason", "statusUpdateTime",
	"connectionState", "connectionStateUpdatedTime", "lastActivityTime", "cloudToDeviceMessageCount", "authenticationType", "x509Thumbprint",
	"modelId", "capabilities", "deviceScope", "parentScopes", "configurations", "hub", "hubName", "generationId", "managedBy",
	"certificate",
}

// CheckTwinPatch refuses what a patch would lose without a word: members that a twin
// does not have, and a patch of which nothing can be changed. One without members says
// so itself and is taken.
func CheckTwinPatch(what string, patch json.RawMessage) error {
	changes, members := false, 0
	err := WholeObject(patch).each(func(name string, at int, value object) error {
		members++
		place := textfile.Position(patch, at)
		switch name {
		case "tags":
			changes = true
			return nil
		case "properties":
			return value.each(func(name string, at int, _ object) error {
				changes = changes || name == "desired"
				return value.known(what, "properties.", name, at, []string{"desired", "reported"})
			})
		case "desired":
			return config.Usagef("%s: %s: unknown key \"desired\"; did you mean properties.desired or --desired?", what, place)
		case "reported":
			return config.Usagef("%s: %s: only the device can change its reported properties; a patch can contain tags and properties.desired", what, place)
		}
		return value.known(what, "", name, at, twinMembers)
	})
	if err == nil && !changes && members > 0 {
		err = config.Usagef("%s: the patch changes nothing; it must contain tags or properties.desired", what)
	}
	return err
}

// configurationMembers are the members of a configuration as it is printed.
var configurationMembers = []string{
	"id", "schemaVersion", "labels", "content", "contentType", "targetCondition", "createdTimeUtc", "lastUpdatedTimeUtc", "priority", "systemMetrics", "metrics", "etag",
}

// CheckConfiguration refuses members that a configuration does not have: without its
// condition one would pick no device. Names are taken in upper and lower case, as the
// node takes them.
func CheckConfiguration(what string, document json.RawMessage) error {
	return WholeObject(document).each(func(name string, at int, value object) error {
		switch strings.ToLower(name) {
		case "metrics":
			return value.KnowsAll(what, name+".", []string{"queries", "results"})
		case "content":
			return value.KnowsAll(what, name+".", ContentMembers)
		}
		return value.known(what, "", name, at, anyCase(name, configurationMembers))
	})
}

// ContentMembers are the members of a configuration's content.
var ContentMembers = []string{"deviceContent", "moduleContent", "modulesContent"}

// anyCase returns the known names, or name alone if only its case differs from one.
func anyCase(name string, known []string) []string {
	if slices.ContainsFunc(known, func(k string) bool { return strings.EqualFold(k, name) }) {
		return []string{name}
	}
	return known
}

// object is a JSON value within a document, whose places messages name.
type object struct {
	document json.RawMessage
	from, to int
}

// WholeObject returns a JSON document as an object whose members can be checked.
func WholeObject(document json.RawMessage) object { return object{document, 0, len(document)} }

// each visits the members with the offsets of their names. What is no object has none:
// whose kind is wrong is told by the node.
func (o object) each(visit func(name string, at int, value object) error) error {
	text := o.document[o.from:o.to]
	d := json.NewDecoder(bytes.NewReader(text))
	if open, err := d.Token(); err != nil || open != json.Delim('{') {
		return nil
	}
	for d.More() {
		token, err := d.Token()
		if err != nil {
			return err
		}
		name, at := token.(string), bytes.LastIndexByte(text[:d.InputOffset()-1], '"')
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return err
		}
		end := o.from + int(d.InputOffset())
		if err := visit(name, o.from+at, object{o.document, end - len(value), end}); err != nil {
			return err
		}
	}
	return nil
}

// KnowsAll refuses members that are not known, in whatever case.
func (o object) KnowsAll(what, prefix string, known []string) error {
	return o.each(func(name string, at int, _ object) error {
		return o.known(what, prefix, name, at, anyCase(name, known))
	})
}

// notes are members that people write for each other, since JSON has no comments; so is
// what begins with $, _ or /.
var notes = []string{"comment", "comments", "description", "note", "notes"}

// known names a member of the document that is neither known nor a note.
func (o object) known(what, prefix, name string, at int, known []string) error {
	if slices.Contains(known, name) || slices.Contains(notes, name) || name != "" && strings.ContainsRune("$_/", rune(name[0])) {
		return nil
	}
	hint := ""
	if near := spelling.Nearest(name, known); near != "" {
		hint = spelling.Suggest(prefix + near)
	}
	return config.Usagef("%s: %s: unknown key %s%s", what, textfile.Position(o.document, at), config.QuoteValue(prefix+name), hint)
}
