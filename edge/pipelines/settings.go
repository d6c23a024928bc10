package pipelines

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// settings are those of a pipeline module.
type settings struct {
	// definition lacks the name, the topics and the content of the files.
	definition            pipeline.Definition
	query                 *file // nil: the query is in the definition
	proto, decoder        *file // nil: there is none, or its text is in the definition
	functions, references map[string]file
}

// file is a file on the hub.
type file struct {
	Name   string `json:"file"` // informs the user, and suggests the format of reference data
	SHA256 string `json:"sha256"`
	// Types are the declared types of reference data.
	Types pipeline.ColumnTypes `json:"types"`
}

// parseSettings reads the settings of a module. Their names are those of the admin API, and ignore
// case and underscores. The error is made by manifest.Unreadable.
func parseSettings(raw json.RawMessage) (*settings, error) {
	var members map[string]json.RawMessage
	if json.Unmarshal(raw, &members) != nil {
		return nil, manifest.Unreadable("settings must be an object with a query")
	}
	s := &settings{definition: pipeline.Definition{Late: pipeline.DefaultLate, Early: pipeline.DefaultEarly, Messages: true}}
	plain := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
	given := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if err := s.set(plain(name), members[name]); err != nil {
			return nil, manifest.Unreadable("settings.%.64s: %v", name, err)
		}
		given[plain(name)] = true
	}
	if err := s.definition.ExpandDelay(func(key string) bool { return given[plain(key)] }); err != nil {
		return nil, manifest.Unreadable("settings.%v", err)
	}
	s.definition = s.definition.EnsureDefaults()
	check := s.definition
	if check.Name = "module"; s.query != nil {
		check.Query = "in a file"
	}
	if s.proto != nil {
		check.Proto = "{in a file}"
	}
	if s.decoder != nil {
		check.Decoder = "{in a file}"
	}
	if err := check.Validate(); err != nil {
		return nil, manifest.Unreadable("settings.%v", err)
	}
	return s, nil
}

// set reads one setting, whose name is in lower case.
func (s *settings) set(name string, value json.RawMessage) (err error) {
	d := &s.definition
	texts := map[string]*string{
		"delay": &d.Delay, "onlate": &d.OnLate, "onoutoforder": &d.OnOutOfOrder, "onearly": &d.OnEarly,
		"delimiter": &d.Delimiter, "message": &d.Message, "precision": &d.Precision,
	}
	spans := map[string]*windows.Tick{"late": &d.Late, "outoforder": &d.OutOfOrder, "early": &d.Early, "grace": &d.Grace, "statettl": &d.StateTTL}
	payload := map[string]any{"format": &d.Format, "header": &d.Header, "columns": &d.Columns}
	switch {
	case name == "image", name == "createoptions": // tools for Azure add them to every module
	case name == "repair":
		err = errors.New("a gateway keeps no history to repair rows from; remove the setting, or forward the readings and run the pipeline on the hub")
	case name == "query":
		s.query, err = parseTextOrFile(value, &d.Query)
	case name == "proto":
		s.proto, err = parseTextOrFile(value, &d.Proto)
	case name == "decoder":
		s.decoder, err = parseTextOrFile(value, &d.Decoder)
	case name == "functions":
		s.functions, err = parseFiles(value, pipeline.MaxFunctions)
	case name == "references":
		s.references, err = parseFiles(value, pipeline.MaxReferences)
	case payload[name] != nil:
		err = json.Unmarshal(value, payload[name])
	case texts[name] != nil:
		if json.Unmarshal(value, texts[name]) != nil {
			err = errors.New("the value must be a string")
		}
	case spans[name] != nil:
		var text string
		if json.Unmarshal(value, &text) != nil {
			return errors.New(`the value must be a duration such as "5s"`)
		}
		span, err := duration.Parse(text)
		if err != nil {
			return manifest.Unreadable("invalid value %.64q; expected %v", text, err)
		}
		*spans[name] = windows.Ticks(span)
	default:
		err = errors.New("unknown setting; a pipeline has the settings query, functions, references, delay, late, outOfOrder, early, onLate, onOutOfOrder, onEarly, grace, stateTtl, format, delimiter, header, columns, proto, message, precision and decoder")
	}
	return err
}

// parseTextOrFile stores a string in text, or else returns the file that the value names.
func parseTextOrFile[T ~string](value json.RawMessage, text *T) (*file, error) {
	if json.Unmarshal(value, text) == nil {
		return nil, nil
	}
	f, err := parseFile(value)
	return &f, err
}

func parseFiles(value json.RawMessage, most int) (map[string]file, error) {
	var members map[string]json.RawMessage
	if json.Unmarshal(value, &members) != nil || len(members) > most {
		return nil, manifest.Unreadable(`the value must be an object with at most %d members such as "NAME": {"file": "FILE"}`, most)
	}
	files := map[string]file{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		var err error
		if files[name], err = parseFile(members[name]); err != nil {
			return nil, manifest.Unreadable("%.64q: %v", name, err)
		}
	}
	return files, nil
}

func parseFile(value json.RawMessage) (f file, err error) {
	d := json.NewDecoder(bytes.NewReader(value))
	d.DisallowUnknownFields()
	switch err := d.Decode(&f); {
	case err != nil && bytes.Contains(value, []byte(`"types"`)):
		return f, err
	case err != nil, f.Name == "" && f.SHA256 == "":
		return f, errors.New(`a file must be an object such as {"file": "FILE"}`)
	case f.SHA256 == "":
		return f, manifest.Unreadable(`the file %.128q has no sha256; deploy with "gemello edge deploy", which uploads the file to the hub`, f.Name)
	case !isHash(f.SHA256):
		return f, manifest.Unreadable("the sha256 %.80q is not 64 hexadecimal digits in lower case", f.SHA256)
	}
	f.Name = cmp.Or(pipeline.BaseName(f.Name), f.SHA256)
	return f, nil
}

func isHash(text string) bool {
	return len(text) == 2*sha256.Size && strings.Trim(text, "0123456789abcdef") == ""
}

// hashes returns the SHA-256 of each file that the module needs.
func (s *settings) hashes() (all []string) {
	for _, f := range []*file{s.query, s.proto, s.decoder} {
		if f != nil {
			all = append(all, f.SHA256)
		}
	}
	for _, files := range []map[string]file{s.functions, s.references} {
		for _, f := range files {
			all = append(all, f.SHA256)
		}
	}
	return all
}
