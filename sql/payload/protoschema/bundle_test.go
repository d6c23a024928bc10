package protoschema

import (
	"strings"
	"testing"
)

func bundleOf(t *testing.T, source string, files map[string]string) string {
	t.Helper()
	bundle, err := Bundle(source, func(path string) (string, error) { return files[path], nil })
	if err != nil {
		t.Fatal(err)
	}
	return bundle
}

func TestABundleHasTheImportsWithoutComments(t *testing.T) {
	bundle := bundleOf(t, `import "a/a.proto"; import "nanopb.proto"; // the event
		message M { optional a.A a = 1; optional b.B b = 2; }`, map[string]string{
		"a/a.proto": `package a; import "gone.proto"; import public "b.proto"; message/* one */A { optional b.B b = 1; }`,
		"b.proto":   `package b; message B { optional string s = 1 [default = "//x"]; }`,
	})
	const want = `import "a/a.proto"; import "nanopb.proto";
message M { optional a.A a = 1; optional b.B b = 2; }
// gemello imported file: a/a.proto
package a; import "gone.proto"; import public "b.proto"; message A { optional b.B b = 1; }
// gemello imported file: b.proto
package b; message B { optional string s = 1 [default = "//x"]; }`
	if bundle != want {
		t.Fatalf("the bundle is\n%s\nwant\n%s", bundle, want)
	}
	m, err := Compile(bundle, "")
	if err != nil {
		t.Fatal(err)
	}
	if got := m.Fields().Get(1).Message().FullName(); got != "b.B" {
		t.Errorf("the second field has the type %s, want b.B", got)
	}
}

func TestAFileThatCompilesAloneIsNotBundled(t *testing.T) {
	const source = `import "a.proto"; message M {} // kept`
	if got := bundleOf(t, source, map[string]string{"a.proto": "message A {}"}); got != source {
		t.Errorf("the bundle is %q", got)
	}
}

func TestABadImportIsRefusedWithAReason(t *testing.T) {
	for _, c := range []struct{ path, text, want string }{
		{"a.proto", `import "a.proto"; message A {}`, "imports itself"},
		{"a.proto", "/*\n*/\nmessage A { optional X x = 1; }", "a.proto, line 3: "},
		{"a.proto", "message A {", "a.proto, line 1: "},
		{"../a.proto", "message A {}", "imports are missing"},
		{"a.txt", "message A {}", "imports are missing"},
		{"google/protobuf/a.proto", "message A {}", "imports are missing"},
	} {
		bundle := bundleOf(t, `import "`+c.path+`"; message M { optional A a = 1; }`, map[string]string{c.path: c.text})
		if _, err := Compile(bundle, ""); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %q: got %v, want %q", c.path, c.text, err, c.want)
		}
	}
	if _, err := Compile(strings.Repeat(marker+"a.proto\n", maxImports+1), ""); err == nil || !strings.Contains(err.Error(), "more than 64") {
		t.Errorf("too many files: got %v", err)
	}
}
