package fields

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

// maxWarnings limits the warnings about one script.
const maxWarnings = 20

// Unknown returns a warning for each place where a script reads a field that no sampled record
// has, in the order of the text. samples has the sample of each source by Query.Source. A source
// without a sample or without records gives no warnings, except that an empty topic gives a warning
// for the IoTHub columns, which payloads rarely have.
//
// One name in the text can stand for fields of several sources, as after a UNION. It is unknown
// only if all of them are.
func Unknown(script string, queries []*sql.Query, samples map[string]*Sample) (list []pipeline.Warning) {
	for _, ref := range sql.FieldReferences(script, queries) {
		known := slices.ContainsFunc(ref.Fields, func(f sql.SourceField) bool {
			s := samples[f.Source]
			if s == nil {
				return true
			}
			if s.Records() == 0 {
				return senderMetadata(&f) == "" || !strings.EqualFold(f.Path[0], "IoTHub")
			}
			found, _ := s.find(f.Path)
			return found == len(f.Path)
		})
		if known {
			continue
		}
		if list = append(list, warn(&ref, samples[ref.Fields[0].Source])); len(list) == maxWarnings {
			break
		}
	}
	return list
}

// warn describes the first field of a reference, which the sample lacks.
func warn(ref *sql.FieldReference, s *Sample) pipeline.Warning {
	f := &ref.Fields[0]
	w := pipeline.Warning{Kind: pipeline.UnknownField, Line: ref.Line, Column: ref.Column, Field: syntax.PathText(f.Path)}
	w.Message = fmt.Sprintf("none of the %d recent records of %s has the field %.200s, so its value is NULL", s.Records(), f.Source, w.Field)
	switch s.Records() {
	case 0:
		w.Message = fmt.Sprintf("in the topic %s, %.200s is NULL unless the payload has that field", f.Source, w.Field)
	case 1:
		w.Message = fmt.Sprintf("the only recent record of %s has no field %.200s, so its value is NULL", f.Source, w.Field)
	}

	// mark underlines the names f.Path[from:to], if the text has them.
	mark := func(from, to int, suggestion string) {
		if at, length, ok := ref.Span(f.Path, from, to); ok {
			w.Line, w.Column, w.Length, w.Suggestion = at.Line, at.Column, length, suggestion
		}
	}

	found, others := s.find(f.Path)
	if found == 0 {
		others = append(others, builtinNames(f.FromDevices)...)
	}
	twin := found == 0 && len(f.Path) > 1 && slices.Contains(twinSections, strings.ToLower(f.Path[0]))
	if twin {
		w.Message += "; this path reads the payload, not the device twin"
	}

	endsWithQuestion := false
	near := nearest(f.Path[found], others)
	elsewhere := s.pathEndingIn(f.Path[len(f.Path)-1])
	switch {
	case f.FromDevices && strings.EqualFold(w.Field, "topic"):
		w.Message += "; the MQTT topic is GetMetadataPropertyValue(devices, '[User].[topic]')"
	case near != "" && !twin:
		w.Message += spelling.Suggest(syntax.PathText(slices.Concat(f.Path[:found], []string{near}, f.Path[found+1:])))
		endsWithQuestion = true
		mark(found, found+1, syntax.PathText([]string{near}))
	case elsewhere != "":
		w.Message += spelling.Suggest(elsewhere)
		endsWithQuestion = true
		mark(0, len(f.Path), elsewhere)
	case twin:
		w.Message += ": in a query over devices, write " + twinColumn(f.Path) + " (see docs/reference/sql-twins.md)"
		fallthrough
	default:
		mark(len(f.Path)-1, len(f.Path), "")
		mark(found, len(f.Path), "")
	}

	if name := senderMetadata(f); name != "" {
		separator := "; if"
		if endsWithQuestion {
			separator = " If"
		}
		w.Message += fmt.Sprintf("%s a route writes to the topic, use GetMetadataPropertyValue(%s, 'IoTHub.%s')", separator, syntax.PathText([]string{f.Source}), name)
	}
	return w
}

// senderMetadata returns the metadata property under IoTHub that replaces a built-in column of
// devices in a route's topic. It returns "" for any other field.
func senderMetadata(f *sql.SourceField) string {
	if f.FromDevices {
		return ""
	}
	return map[string]string{
		"deviceid":                            "ConnectionDeviceId",
		"moduleid":                            "ConnectionModuleId",
		"iothub.connectiondeviceid":           "ConnectionDeviceId",
		"iothub.connectiondevicegenerationid": "ConnectionDeviceGenerationId",
		"iothub.correlationid":                "CorrelationId",
		"iothub.creationtimeutc":              "CreationTimeUtc",
		"iothub.enqueuedtime":                 "EnqueuedTime",
		"iothub.messageid":                    "MessageId",
	}[strings.ToLower(strings.Join(f.Path, "."))]
}

// nearest returns the name that was probably meant, or "".
func nearest(name string, others []string) string {
	switch {
	case len(name) > maxName:
		return ""
	case len(name) <= 5: // short words are all alike, such as time and site
		others = slices.DeleteFunc(others, func(other string) bool { return !strings.EqualFold(other[:1], name[:1]) })
	}
	return spelling.Nearest(name, others)
}

// twinSections are the names with which people try to reach the device twin.
var twinSections = []string{"tags", "twin", "$twin", "properties", "desired", "reported"}

// twinColumn returns the twin column that a path which starts with one of twinSections is meant to be.
func twinColumn(path []string) string {
	switch strings.ToLower(path[0]) {
	case "twin", "$twin":
		path = path[1:]
	case "desired", "reported":
		path = slices.Concat([]string{"properties"}, path)
	}
	return fmt.Sprintf("$twin.%.200s", syntax.PathText(path))
}

func builtinNames(devices bool) (names []string) {
	for _, b := range sql.Builtins(devices) {
		if len(b.Path) == 1 {
			names = append(names, b.Path[0])
		}
	}
	return names
}

// pathEndingIn returns the shortest path whose last name is the given one, or "".
func (s *Sample) pathEndingIn(name string) string {
	var best []string
	for _, f := range s.Fields() {
		if strings.EqualFold(f.Path[len(f.Path)-1], name) && (best == nil || len(f.Path) < len(best)) {
			best = f.Path
		}
	}
	return syntax.PathText(best)
}
