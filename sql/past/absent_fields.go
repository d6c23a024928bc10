package past

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// maxAbsentFields bounds the warnings about fields without a value.
const maxAbsentFields = 5

// seenFields notes which columns of the query's text have had a value. Payloads have no schema, so a
// misspelled field, or a column of another database such as "time", is NULL instead of an error. Without
// a warning, WHERE time > … would look like a range without messages.
type seenFields struct {
	mu sync.Mutex
	// at has the columns for which a record was read. A column behind a UNION stands for several fields,
	// and counts as seen if any of them had a value.
	at map[syntax.Pos]bool
}

// note returns those of the fields that have no value in the record that env shows.
func (s *seenFields) note(fields []sql.PayloadField, env *sql.Env, first bool) []sql.PayloadField {
	if !first && !slices.ContainsFunc(fields, env.Has) {
		return fields
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.at == nil {
		s.at = map[syntax.Pos]bool{}
	}
	for _, f := range fields {
		s.at[f.Pos] = s.at[f.Pos] || env.Has(f)
	}
	return slices.DeleteFunc(fields, env.Has)
}

// warnings names the fields that had no value in any record, unless they are known to exist. declared may be nil.
func (s *seenFields) warnings(leaves []*sql.Query, declared func(source string) []sql.Column) (warnings []warning.Coded) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var texts []string
	for _, leaf := range leaves {
		for _, f := range leaf.PayloadFields() {
			if seen, read := s.at[f.Pos]; read && !seen && !exists(f.Path, leaf, declared) {
				texts = appendNew(texts, fmt.Sprintf("the field %.100s is missing or null in all records that the query read; %s", syntax.PathText(f.Path), adviceFor(f.Path, leaf)))
			}
		}
	}
	for _, text := range texts[:min(len(texts), maxAbsentFields)] {
		warnings = append(warnings, warning.Coded{Code: QueryWarning, Message: text})
	}
	return warnings
}

// exists reports whether a type or a pipeline declares a field, or the table of the source lists it. Other devices or
// times then have values, and the name is no mistake.
func exists(path []string, leaf *sql.Query, declared func(source string) []sql.Column) bool {
	if strings.EqualFold(path[0], "time") && isListed(path, leaf) { // the table lists its own column of that name
		return false
	}

	isDeclared := declared != nil && len(path) == 1 &&
		slices.ContainsFunc(declared(leaf.Source), func(c sql.Column) bool { return syntax.EqualNames(c.Name, path[0]) })
	return isDeclared || isListed(path, leaf)
}

func isListed(path []string, leaf *sql.Query) bool {
	written := strings.Join(path, ".")
	isTag := func(name string) bool { return strings.TrimPrefix(asWords(written), "_tags") == asWords(name) }
	return hasName(leaf.Listed, written) || (leaf.Source == syntax.TwinsSource && slices.ContainsFunc(leaf.Listed, isTag))
}

func hasName(names []string, wanted string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return syntax.EqualNames(name, wanted) })
}

// nearestColumn returns the column that a name misspells or abbreviates, or "".
func nearestColumn(name string, columns []string) string {
	if near := spelling.NearestWithin(name, columns, min(len(name)/3, 2)); near != "" {
		return near
	}
	for _, column := range columns {
		if len(name) > 2 && strings.Contains(asWords(column), asWords(name)) {
			return column
		}
	}
	return ""
}

// asWords puts _ before each word of a name, so that "age" is not found in "voltage".
func asWords(name string) string { return "_" + strings.ToLower(strings.ReplaceAll(name, ".", "_")) }

// adviceFor says what a field without a value was probably meant to be.
func adviceFor(path []string, leaf *sql.Query) string {
	if near := nearestColumn(strings.Join(path, "."), leaf.Listed); near != "" && !isListed(path, leaf) {
		return fmt.Sprintf("the nearest column is %q", near)
	}
	switch name, fromDevices := strings.ToLower(path[0]), leaf.FromDevices; {
	case leaf.Source == syntax.TwinsSource:
		return "a twin's values are below tags, properties and latest, as in tags.site or latest.temperature"
	case leaf.Strict && (name == "time" || name == "timestamp" || name == "ts"):
		return "the time of measurement is the column time"
	case name == "time":
		return "write $time for the time of measurement or EventEnqueuedUtcTime for the arrival time, or run a query for PostgreSQL with --dialect postgres"
	case name == "timestamp" || name == "ts":
		return "the arrival time is the column EventEnqueuedUtcTime, and the time of measurement is $time"
	case name == "current_timestamp" || name == "current_date":
		return "write now(), or date_trunc('day', now()) for the start of today"
	case name == "body" && len(path) > 1:
		return "write the field's name without 'body.'"
	case fromDevices && name == "topic":
		return "the MQTT topic is GetMetadataPropertyValue(devices, '[User].[topic]')"
	case fromDevices && name == "latest":
		return "use LASTVALUE(field) with GROUP BY deviceId, or read the latest values from the table twins"
	case fromDevices && (name == "device" || name == "device_id"):
		return "the sender is the column deviceId"
	case leaf.Strict:
		return "check its spelling, and put a text in single quotes"
	}
	return "check its spelling, or list the fields with SELECT TOP 10 *"
}
