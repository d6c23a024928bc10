package pipeline

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// MaxReferences bounds the references of one pipeline.
const MaxReferences = 32

// Reference is a table that a pipeline's query may join: the rows of a file, or the newest
// record of each key of a compacted topic.
type Reference struct {
	Name  string      `json:"name"`
	File  string      `json:"file,omitempty"` // that the rows were read from; it only informs
	Topic string      `json:"topic,omitempty"`
	Types ColumnTypes `json:"types,omitempty"`
	// Registry has the schemas of the topic's records. If it is empty, the pipeline's registry has them.
	Registry string `json:"registry,omitempty"`
	// Loaded says that Rows are the data. Without it, a hub uses the data that it has stored.
	Loaded bool `json:"loaded,omitempty"`
	Rows   Rows `json:"-"`
	// Warnings name the cells of the file whose types are doubtful. They stay in the process that has read it.
	Warnings []string `json:"warnings,omitempty"`
}

// ReferenceKey identifies a reference among those of all pipelines.
func ReferenceKey(pipeline, name string) string { return pipeline + "/" + strings.ToLower(name) }

// SplitReferenceKey returns the parts of a key. The name is in lower case.
func SplitReferenceKey(key string) (pipeline, name string) {
	pipeline, name, _ = strings.Cut(key, "/")
	return pipeline, name
}

// References are the references of a pipeline. Like [Names], they are kept as text so that
// definitions can be compared: one line of JSON that lists them, followed by their rows.
//
// A definition carries rows on its way to a hub or into a dry run. A hub stores the rows apart
// from the definition (see [References.Declared]), so that new data does not change the pipeline.
type References string

// listedReference is a reference in the first line of References.
type listedReference struct {
	Reference
	Size int `json:"size,omitempty"` // of its rows
}

// ReferencesOf returns the references of a list.
func ReferencesOf(list ...Reference) References {
	if len(list) == 0 {
		return ""
	}
	list = slices.SortedFunc(slices.Values(list), func(a, b Reference) int { return strings.Compare(a.Name, b.Name) })
	listed, parts := make([]listedReference, len(list)), []string{"", "\n"}
	for i, r := range list {
		listed[i], parts = listedReference{r, len(r.Rows)}, append(parts, string(r.Rows))
	}
	line, err := json.Marshal(listed)
	if err != nil {
		panic(err) // strings and integers
	}
	parts[0] = string(line)
	return References(strings.Join(parts, ""))
}

// List returns the references, sorted by name.
func (r References) List() (list []Reference) {
	line, rows, _ := strings.Cut(string(r), "\n")
	var listed []listedReference
	if r == "" || json.Unmarshal([]byte(line), &listed) != nil {
		return nil // only ReferencesOf makes the text
	}
	for _, l := range listed {
		l.Rows, rows = Rows(rows[:l.Size]), rows[l.Size:]
		list = append(list, l.Reference)
	}
	return list
}

// Names returns the names of the references, sorted.
func (r References) Names() (names []string) {
	for _, one := range r.List() {
		names = append(names, one.Name)
	}
	return names
}

// OfTopics returns the names of the references that follow a topic, sorted.
func (r References) OfTopics() (names []string) {
	for _, one := range r.List() {
		if one.Topic != "" {
			names = append(names, one.Name)
		}
	}
	return names
}

// Find returns the reference of a name in any case.
func (r References) Find(name string) (Reference, bool) {
	for _, one := range r.List() {
		if strings.EqualFold(one.Name, name) {
			return one, true
		}
	}
	return Reference{}, false
}

// Declared returns the references as a hub stores them: without rows, and without the directories
// of files, which differ between machines.
func (r References) Declared() References {
	list := r.List()
	for i, one := range list {
		list[i] = Reference{Name: one.Name, File: BaseName(one.File), Topic: one.Topic, Types: one.Types, Registry: one.Registry}
	}
	return ReferencesOf(list...)
}

// Warnings returns the warnings about the files of the references.
func (r References) Warnings() (all []string) {
	for _, one := range r.List() {
		for _, w := range one.Warnings {
			all = append(all, "the reference "+one.Name+": "+w)
		}
	}
	return all
}

// BaseName returns the name of a reference file without its directory, on any system.
func BaseName(file string) string {
	if file == "" {
		return ""
	}
	return path.Base(strings.ReplaceAll(file, `\`, "/"))
}

// String lists the names with their files or topics.
func (r References) String() string {
	var pairs []string
	for _, one := range r.List() {
		if one.Topic != "" {
			one.File = "topic:" + one.Topic
		}
		pairs = append(pairs, one.Name+"="+one.File)
		if one.Registry != "" {
			pairs = append(pairs, one.Name+":registry="+one.Registry)
		}
		for _, column := range slices.Sorted(maps.Keys(one.Types)) {
			pairs = append(pairs, one.Name+":"+column+"="+string(one.Types[column]))
		}
	}
	return strings.Join(pairs, ",")
}

// referenceJSON is a reference in the admin API and in the settings.
type referenceJSON struct {
	File  string          `json:"file,omitempty"`
	Topic string          `json:"topic,omitempty"`
	Rows  json.RawMessage `json:"rows,omitempty"`
	Types json.RawMessage `json:"types,omitempty"`

	Registry string `json:"registry,omitempty"`
}

// MarshalJSON writes an object with a member for each reference.
func (r References) MarshalJSON() ([]byte, error) {
	all := map[string]referenceJSON{}
	for _, one := range r.List() {
		j := referenceJSON{File: BaseName(one.File), Topic: one.Topic, Registry: one.Registry}
		if one.Loaded {
			j.Rows = one.Rows.Array()
		}
		if len(one.Types) > 0 {
			j.Types, _ = json.Marshal(one.Types) // strings
		}
		all[one.Name] = j
	}
	return json.Marshal(all)
}

// UnmarshalJSON reads what MarshalJSON writes. Rows beyond the limits are an error that wraps
// ErrDefinition.
func (r *References) UnmarshalJSON(b []byte) error {
	var all map[string]referenceJSON
	if err := json.Unmarshal(b, &all); err != nil {
		return fmt.Errorf(`%w: references must be an object such as {"sites": {"rows": [{"id": 1}]}} or {"sites": {"topic": "sites"}}`, ErrDefinition)
	}
	var list []Reference
	for _, name := range slices.Sorted(maps.Keys(all)) {
		j := all[name]
		one := Reference{Name: name, File: j.File, Topic: j.Topic, Registry: j.Registry, Loaded: j.Rows != nil && string(j.Rows) != "null"}
		var err error
		if j.Types != nil {
			err = one.Types.UnmarshalJSON(j.Types)
		}
		if one.Loaded && err == nil {
			one.Rows, err = rowsOfArray(j.Rows, one.Types)
		}
		if err != nil {
			return fmt.Errorf("%w: the reference %.70q: %w", ErrDefinition, name, err)
		}
		list = append(list, one)
	}
	*r = ReferencesOf(list...)
	return nil
}

func rowsOfArray(array []byte, types ColumnTypes) (Rows, error) {
	d := json.NewDecoder(bytes.NewReader(array))
	if t, err := d.Token(); err != nil || t != json.Delim('[') {
		return "", fmt.Errorf("the reference data's field rows must be an array of objects, but is %.40s", array)
	}
	b := RowsBuilder{Types: types}
	var row json.RawMessage
	for n := 1; d.More(); n++ {
		err := d.Decode(&row)
		if err == nil {
			err = b.Add(row)
		}
		if err != nil {
			return "", fmt.Errorf("row %d: %w", n, err)
		}
	}
	return b.Rows(), b.CheckColumns()
}

// validate checks the names, and that no reference is both a topic and a file.
func (r References) validate(inputs Names) *Error {
	if r == "" {
		return nil
	}
	wrong := func(value, allowed string, args ...any) *Error {
		return &Error{Key: "references", Value: value, Allowed: fmt.Sprintf(allowed, args...)}
	}
	list, taken := r.List(), map[string]bool{"devices": true}
	if len(list) > MaxReferences {
		return wrong(fmt.Sprintf("%d references", len(list)), "at most %d", MaxReferences)
	}
	for name := range inputs.Map() {
		taken[strings.ToLower(name)] = true
	}
	for _, one := range list {
		switch {
		case CheckName(one.Name) != nil:
			return wrong(one.Name, "a name of 1 to %d letters, digits, '-', '_' and '.'", maxName)
		case taken[strings.ToLower(one.Name)]:
			return wrong(one.Name, "a name that no input and no other reference has; names ignore case")
		case one.Topic != "" && (one.File != "" || one.Loaded):
			return wrong(one.Name, "either the rows of a file or a topic, not both")
		case one.Topic != "" && len(one.Types) > 0:
			return wrong(one.Name, "types for a file only; the JSON in a topic has its own types, which CAST can change")
		case one.Topic == "" && one.Registry != "":
			return wrong(one.Name, "a registry for a topic only")
		case len(one.Topic) > 249 || len(BaseName(one.File)) > 255:
			return wrong(one.Name, "a topic name of at most 249 characters, or a file name of at most 255")
		}
		if _, _, invalid := ParseRegistry(one.Registry); one.Registry != "" && invalid != nil {
			return wrong(one.Name, "a registry with %s", invalid.Allowed)
		}
		taken[strings.ToLower(one.Name)] = true
	}
	return nil
}
