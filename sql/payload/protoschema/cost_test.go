package protoschema

import (
	"fmt"
	"strings"
	"testing"
)

func TestCostlyFilesAreRefusedBeforeTheyAreParsed(t *testing.T) {
	braces := strings.Repeat("{a", 200)
	for source, want := range map[string]string{
		"option (a)=" + braces:                                            "line 1, column 212: brackets are nested",
		"option (a)={" + strings.Repeat("a:[<", 200):                      "nested",
		"option (a)=" + strings.Repeat(`{b:"\"}" /*}*/ a`, 200):           "nested",
		`import "b.proto";` + marker + "b.proto\noption (a)=" + braces:    "b.proto, line 1: brackets",
		"option (a)= /**/ {" + strings.Repeat("a:1 a{}", 2500) + "};":     "parts",
		"message M {extensions " + strings.Repeat("1,", 20) + "1 [a=1];}": "extension ranges",
		"message M {} //" + braces + "\noption (a)='" + braces + "';":     "<nil>",
	} {
		if err := CheckCost(source); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.40s: %v, want %s", source, err, want)
		}
	}
}

func FuzzCheckCostIgnoresBracketsInStrings(f *testing.F) {
	f.Add(`{"\/*`)
	f.Fuzz(func(t *testing.T, text string) {
		source := fmt.Sprintf("option (a) = %+q;", text+strings.Repeat("{", 2*maxNesting))
		if err := CheckCost(source); err != nil {
			t.Error(err)
		}
	})
}

func TestAStoredFileCompilesWhateverItCosts(t *testing.T) {
	source := "message M {} option (a)=" + strings.Repeat("{a", 200) + ":1" + strings.Repeat("}", 200) + ";"
	if _, err := Compile(source, ""); err != nil {
		t.Error(err)
	}
}
