package console

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestModulesAreJoinedBehindThoseTheyImport(t *testing.T) {
	got, err := bundle(map[string][]byte{
		"console.js":      []byte("import{a as one,b}from './base/a.js';\nconst screen=await import(`./screens/${one}.js`);\n"),
		"base/a.js":       []byte("import{c}from './c.js';\nexport const a=c;\nexport function b(){}\nconst own=1;\n"),
		"base/c.js":       []byte("export async function*c(){}\nexport class D{}\n"),
		"screens/home.js": []byte("import{a}from '../base/a.js';\nexport async function open(){a()}\n"),
	}, nil)
	want := `const $m={};
$m['base/c.js']=(()=>{
async function*c(){}
class D{}
return{c,D}})();
$m['base/a.js']=(()=>{
const{c}=$m['base/c.js'];
const a=c;
function b(){}
const own=1;
return{a,b}})();
$m['screens/home.js']=(()=>{
const{a}=$m['base/a.js'];
async function open(){a()}
return{open}})();
`
	want += fmt.Sprintf(loader, tagOf([]byte(want))) + "const{a:one,b}=$m['base/a.js'];\nconst screen=await $load(`screens/${one}.js`);\n"
	if err != nil || len(got) != 1 || string(got[entry]) != want {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestAScreenOnDemandHasOnlyTheModulesThatNoOtherScreenNeeds(t *testing.T) {
	got, err := bundle(map[string][]byte{
		"console.js":     nil,
		"home.js":        []byte("import{a}from './rare-shared.js';\n"),
		"rare.js":        []byte("import{a}from './rare-shared.js';\nimport{b}from './rare-own.js';\n"),
		"rare-own.js":    []byte("export const b=1;\n"),
		"rare-shared.js": []byte("export const a=1;\n"),
	}, []string{"rare.js"})
	if err != nil {
		t.Fatal(err)
	}
	for script, want := range map[string]string{entry: "rare-shared.js home.js", "rare.js": "rare-own.js rare.js"} {
		var defined []string
		for _, m := range regexp.MustCompile(`(?m)^\$m\['(.*)'\]=`).FindAllSubmatch(got[script], -1) {
			defined = append(defined, string(m[1]))
		}
		if strings.Join(defined, " ") != want {
			t.Errorf("%s defines %q, want %q", script, defined, want)
		}
	}
}

func TestModulesThatCantBeJoinedAreNamed(t *testing.T) {
	for part, text := range map[string]string{
		"import cycle":           "import{b}from './b.js';\nexport const a=1;\n",
		"gone.js does not exist": "import{b}from './gone.js';\n",
		"let c":                  "export let c=1;\n",
		"default":                "export default 1;\n",
	} {
		_, err := bundle(map[string][]byte{"console.js": nil, "a.js": []byte(text), "b.js": []byte("import{a}from './a.js';\nexport const b=1;\n")}, nil)
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%s: %v", part, err)
		}
	}
}
