package resource

import (
	"strings"

	"github.com/gemello/gemello/device/query"
)

const (
	// Devices is the name of the topic that stands for the readings of all devices.
	Devices = "devices"
	// AnyField is the field of a link that reads all fields, or that provides fields of unknown names.
	AnyField = "*"
)

// Uses is what a resource declares for the [Graph].
//
// Each resource provides itself without saying so. The writer of a topic provides the topic and each of its
// fields, and a reader reads both. A type provides only fields of [Devices].
type Uses struct {
	Reads    []Link `json:"reads,omitempty"`
	Provides []Link `json:"provides,omitempty"`
}

// Link is a resource, or a field of a topic, that a resource reads or provides.
type Link struct {
	Ref
	Field string `json:"field,omitempty"`
	// Devices is a condition over twins, if the link concerns only some devices.
	Devices string `json:"devices,omitempty"`
	// Copies is the topic whose fields a provided [AnyField] stands for, as after SELECT *.
	Copies string `json:"copies,omitempty"`
	// Part names the part of the resource that has the link, such as `panel "Power"`.
	Part string `json:"part,omitempty"`
	// Key is the setting that has the link, as [Walk] names it. Line counts from 1 in the setting's text, or is 0.
	Key  string `json:"-"`
	Line int    `json:"-"`
}

// Target returns what the link leads to, for a sentence.
func (l Link) Target() string {
	source := "the " + l.Title()
	if l.Ref == Topic.Named(Devices) {
		source = Devices
	}
	switch l.Field {
	case "":
		return source
	case AnyField:
		return "all fields of " + source
	}
	return "the field " + l.Field + " of " + source
}

// Subject returns the resource that has the link, or its part, for a sentence.
func (l Link) Subject(owner Ref) string {
	if l.Part != "" {
		return "the " + l.Part + " of the " + owner.Title()
	}
	return "the " + owner.Title()
}

// serves reports whether a provided link gives a reader what it reads.
func (l Link) serves(read Link) bool {
	if l.Ref != read.Ref || (l.Field == "") != (read.Field == "") {
		return false
	}
	if l.Field != AnyField && read.Field != AnyField && !strings.EqualFold(l.Field, read.Field) {
		return false
	}
	return MayOverlap(l.Devices, read.Devices)
}

// MayOverlap reports whether a device may match both conditions, now or later. An empty condition matches all.
func MayOverlap(a, b string) bool {
	if a == "" || b == "" {
		return true
	}
	first, err := query.ParseCondition(a)
	if err != nil {
		return true
	}
	second, err := query.ParseCondition(b)
	return err != nil || !first.Excludes(second)
}
