package protoschema

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// maxName limits the length of a name. The full name of each field repeats the names around it, so
// long names would let a small file take much memory.
const maxName = 128

// Compile returns the message type with a name, which may leave out the package. Without a name, it
// returns the file's only message.
func Compile(source, message string) (protoreflect.MessageDescriptor, error) {
	file, err := compileBundle(source)
	if err != nil {
		return nil, fmt.Errorf("cannot compile the .proto file: %w", err)
	}
	return findMessage(file, strings.TrimPrefix(message, "."))
}

func compileBundle(source string) (file linker.Result, err error) {
	defer survive(&err)
	main, imported, err := splitBundle(source)
	if err != nil {
		return nil, err
	}
	c := compiler{texts: imported, files: map[string]linker.File{}}
	return c.compile(mainPath, main)
}

// survive turns a panic into an error, because a bug in the compiler must not end the node.
func survive(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("the compiler failed: %v", cause)
	}
}

// compiler compiles each file of a bundle at most once.
type compiler struct {
	texts   map[string]string      // the imported files, by path
	files   map[string]linker.File // nil while a file is being compiled
	symbols linker.Symbols
	// registered admits the forms in which a schema registry has its texts.
	registered bool
}

func (c *compiler) parse(path, source string, h *reporter.Handler) (parser.Result, error) {
	if c.registered {
		if file := descriptorOf(path, source); file != nil {
			return parser.ResultWithoutAST(file), nil
		}
	}
	tree, err := parser.Parse(path, strings.NewReader(source), h)
	if err == nil {
		err = checkNames(tree)
	}
	if err != nil {
		return nil, err
	}
	if c.registered && explicitEntry.MatchString(source) {
		return withExplicitEntries(tree, h)
	}
	return parser.ResultFromAST(tree, true, h)
}

func (c *compiler) compile(path, source string) (linker.Result, error) {
	h := reporter.NewHandler(nil)
	parsed, err := c.parse(path, source, h)
	if err != nil {
		return nil, withPosition(err)
	}
	dropCustomOptions(parsed.FileDescriptorProto().ProtoReflect())
	imports, ignored, err := c.takeImports(parsed.FileDescriptorProto())
	if err != nil {
		return nil, err
	}
	file, err := linker.Link(parsed, imports, &c.symbols, h)
	if err != nil {
		if len(ignored) > 0 {
			return nil, fmt.Errorf("%w; some imports are missing, so give the path of a .proto file that has them in its directory or above, or copy the definitions that you need from %.200s into the file",
				withPosition(err), strings.Join(ignored, ", "))
		}
		return nil, withPosition(err)
	}
	if _, err = options.InterpretOptions(file, h); err != nil {
		return nil, withPosition(err)
	}
	return file, checkEntries(file)
}

// withPosition gives an error of the compiler a line and column, and the path of an imported file.
func withPosition(err error) error {
	if e, ok := errors.AsType[reporter.ErrorWithPos](err); ok {
		if at := e.GetPosition(); at.Filename != mainPath {
			return fmt.Errorf("%.200s, line %d: %.300s", at.Filename, at.Line, e.Unwrap().Error())
		}
		return fmt.Errorf("line %d, column %d: %.300s", e.GetPosition().Line, e.GetPosition().Col, e.Unwrap().Error())
	}
	return err
}

func checkNames(tree *ast.FileNode) error {
	return ast.Walk(tree, &ast.SimpleVisitor{DoVisitIdentNode: func(n *ast.IdentNode) error {
		if len(n.Val) > maxName {
			return reporter.Errorf(tree.NodeInfo(n), "the name has more than %d characters", maxName)
		}
		return nil
	}})
}

// dropCustomOptions removes the options with a name in parentheses from a part of a parsed file.
func dropCustomOptions(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.Message() == nil:
		case !f.IsList():
			dropCustomOptions(v.Message())
		default:
			list, kept := v.List(), 0
			for i := range list.Len() {
				element := list.Get(i)
				option, _ := element.Message().Interface().(*descriptorpb.UninterpretedOption)
				if !slices.ContainsFunc(option.GetName(), (*descriptorpb.UninterpretedOption_NamePart).GetIsExtension) {
					dropCustomOptions(element.Message())
					list.Set(kept, element)
					kept++
				}
			}
			list.Truncate(kept)
		}
		return true
	})
}

// takeImports returns the files that a file imports, and removes the imports that are neither well known
// nor in the bundle.
func (c *compiler) takeImports(file *descriptorpb.FileDescriptorProto) (imports linker.Files, ignored []string, err error) {
	paths, public := file.GetDependency(), file.GetPublicDependency()
	file.Dependency, file.PublicDependency, file.WeakDependency = nil, nil, nil
	for i, path := range paths {
		imported, err := c.imported(path)
		if err != nil {
			return nil, nil, err
		}
		if imported == nil {
			ignored = append(ignored, fmt.Sprintf("%q", path))
			continue
		}
		if slices.Contains(public, int32(i)) {
			file.PublicDependency = append(file.PublicDependency, int32(len(imports)))
		}
		imports, file.Dependency = append(imports, imported), append(file.Dependency, path)
	}
	return imports, ignored, nil
}

// imported returns the file with a path, or nil if there is none.
func (c *compiler) imported(path string) (file linker.File, err error) {
	file, begun := c.files[path]
	text, bundled := c.texts[path]
	switch known := wellKnown(path); {
	case begun && file == nil:
		return nil, fmt.Errorf("the file %.200q imports itself, directly or through other files", path)
	case begun:
		return file, nil
	case known != nil:
		if file, err = linker.NewFileRecursive(known); err != nil {
			return nil, fmt.Errorf("cannot import %s: %w", path, err)
		}
	case bundled && !isReserved(path):
		c.files[path] = nil
		if file, err = c.compile(path, text); err != nil {
			return nil, err
		}
	default:
		return nil, nil
	}
	c.files[path] = file
	return file, nil
}

// isReserved reports whether a bundle must not define a path. Readers recognize the well-known types by
// their paths, and rely on their fields.
func isReserved(path string) bool {
	return path == mainPath || strings.HasPrefix(path, "google/protobuf/")
}

func wellKnown(path string) protoreflect.FileDescriptor {
	for _, f := range []protoreflect.FileDescriptor{
		anypb.File_google_protobuf_any_proto, descriptorpb.File_google_protobuf_descriptor_proto,
		durationpb.File_google_protobuf_duration_proto, emptypb.File_google_protobuf_empty_proto,
		fieldmaskpb.File_google_protobuf_field_mask_proto, structpb.File_google_protobuf_struct_proto,
		timestamppb.File_google_protobuf_timestamp_proto, wrapperspb.File_google_protobuf_wrappers_proto,
	} {
		if f.Path() == path {
			return f
		}
	}
	return nil
}

func findMessage(file linker.Result, name string) (protoreflect.MessageDescriptor, error) {
	all := file.Messages()
	switch {
	case all.Len() == 0:
		return nil, errors.New("the .proto file defines no message")
	case name == "" && all.Len() == 1:
		return all.Get(0), nil
	}
	for _, full := range []string{name, string(file.Package()) + "." + name} {
		if m, ok := file.FindDescriptorByName(protoreflect.FullName(full)).(protoreflect.MessageDescriptor); ok && !m.IsMapEntry() {
			return m, nil
		}
	}
	names := make([]string, all.Len())
	for i := range names {
		names[i] = string(all.Get(i).Name())
	}
	if name == "" {
		return nil, fmt.Errorf("the .proto file defines several messages; set message to one of %.300s", strings.Join(names, ", "))
	}
	return nil, fmt.Errorf("the .proto file defines no message %.80q; set message to one of %.300s", name, strings.Join(names, ", "))
}
