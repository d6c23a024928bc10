package protoschema

import (
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// The paths of two files that a schema registry knows without a reference. A reader can rely on their
// fields, because a reference cannot replace these files.
const (
	DecimalFile = "confluent/type/decimal.proto"
	DateFile    = "google/type/date.proto"
)

// builtIn has the common files that producers leave out of their references.
var builtIn = map[string]string{
	DecimalFile:                   "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
	DateFile:                      "package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }",
	"google/type/timeofday.proto": "package google.type; message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }",
	"google/type/latlng.proto":    "package google.type; message LatLng { double latitude = 1; double longitude = 2; }",
	"google/type/money.proto":     "package google.type; message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }",
}

// CompileRegistered compiles a schema from a schema registry, given its references by their paths.
// Each of the texts is a .proto file, or a file descriptor in base64. declaresEntries reports whether
// the schema spells out the types of its maps' entries.
func CompileRegistered(source string, references map[string]string) (file protoreflect.FileDescriptor, declaresEntries bool, err error) {
	defer survive(&err)
	source, texts, err := splitBundle(source) // a test case has its references in a bundle
	if err != nil {
		return nil, false, err
	}
	maps.Copy(texts, references)
	c := compiler{texts: texts, files: map[string]linker.File{}, registered: true}
	for path, text := range builtIn {
		c.texts[path] = `syntax = "proto3"; ` + text
	}
	err = checkFile(mainPath, source)
	for _, path := range slices.Sorted(maps.Keys(texts)) {
		if err == nil {
			err = checkFile(path, texts[path])
		}
	}
	if err == nil {
		file, err = c.compile(mainPath, source)
	}
	if err != nil {
		return nil, false, fmt.Errorf("cannot compile the Protobuf schema: %w", withPosition(err))
	}
	return file, descriptorOf(mainPath, source) != nil || explicitEntry.MatchString(source), nil
}

// explicitEntry is in the text that older registries return for a map, although protoc forbids the option.
var explicitEntry = regexp.MustCompile(`\boption\s+map_entry\s*=\s*true\b`)

// withExplicitEntries returns a parsed file that has explicitEntry, in a form that the linker accepts.
func withExplicitEntries(tree *ast.FileNode, h *reporter.Handler) (parser.Result, error) {
	parsed, err := parser.ResultFromAST(tree, false, h)
	if err != nil {
		return nil, err
	}
	file := parsed.FileDescriptorProto()
	for messages := slices.Clone(file.GetMessageType()); len(messages) > 0; messages = messages[1:] {
		m := messages[0]
		messages = append(messages, m.GetNestedType()...)
		for _, o := range m.GetOptions().GetUninterpretedOption() {
			if o.GetName()[0].GetNamePart() == "map_entry" && o.GetIdentifierValue() == "true" {
				m.Options = &descriptorpb.MessageOptions{MapEntry: new(true)}
			}
		}
	}
	return parser.ResultWithoutAST(file), nil
}

// checkEntries refuses the entries of maps that protoc would not write, because readers rely on their fields.
func checkEntries(file protoreflect.FileDescriptor) error {
	for all := []protoreflect.MessageDescriptors{file.Messages()}; len(all) > 0; all = all[1:] {
		for i := range all[0].Len() {
			m := all[0].Get(i)
			all = append(all, m.Messages())
			if f := m.Fields(); m.IsMapEntry() && (f.Len() != 2 || f.Get(0).Number() != 1 || f.Get(0).Message() != nil || f.Get(0).IsList() || f.Get(1).IsList()) {
				return fmt.Errorf("%s is not a valid entry of a map", m.FullName())
			}
		}
	}
	return nil
}

// descriptorOf returns the file descriptor that a text holds in base64, or nil.
func descriptorOf(path, source string) *descriptorpb.FileDescriptorProto {
	binary, err := base64.StdEncoding.DecodeString(strings.TrimSpace(source))
	file := &descriptorpb.FileDescriptorProto{}
	if err != nil || (proto.UnmarshalOptions{RecursionLimit: maxNesting}).Unmarshal(binary, file) != nil {
		return nil
	}
	file.Name = &path
	return file
}
