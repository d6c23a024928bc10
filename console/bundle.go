package console

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// entry is the module that runs first, and also the name under which all of them are served.
const entry = "console.js"

// What modules begin and end with. They are written so that a line has the whole of it: those
// that aren't are refused.
var (
	importLine = regexp.MustCompile(`(?m)^import\{([^}]*)\}from '([^']+)';\n?`)
	exportLine = regexp.MustCompile(`(?m)^export (?:async )?(?:const|class|function\*?) ?([\w$]+)`)
	screenCall = regexp.MustCompile("import\\(`\\./([^`]*)`\\)")
	leftOver   = regexp.MustCompile(`(?m)^(?:import|export)\b.*`)
)

// bundle joins all modules into one script, so that a browser asks once and gets what compresses as a
// whole: a hundred small files take a third more. Each module becomes a function that returns
// what it exports; the entry stays as it is, at the end.
//
//	const $m = {};
//	$m['base/nodes.js'] = (() => { const { Shared } = $m['base/state.js']; …; return { h, s }; })();
func bundle(modules map[string][]byte) ([]byte, error) {
	b := bundler{modules: modules, state: map[string]int{}}
	b.out.WriteString("const $m={};\n")
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		if name == entry {
			continue
		}
		if err := b.add(name); err != nil {
			return nil, err
		}
	}
	text, err := b.body(entry)
	if err != nil {
		return nil, err
	}
	b.out.Write(screenCall.ReplaceAll(text, []byte("$$m[`$1`]")))
	return b.out.Bytes(), nil
}

type bundler struct {
	modules map[string][]byte
	state   map[string]int // 1: being added, 2: added
	out     bytes.Buffer
}

// add writes a module behind those that it imports.
func (b *bundler) add(name string) error {
	switch b.state[name] {
	case 1:
		return fmt.Errorf("the JavaScript module %s is part of an import cycle", name)
	case 2:
		return nil
	}
	b.state[name] = 1
	for _, m := range importLine.FindAllSubmatch(b.modules[name], -1) {
		if err := b.add(path.Join(path.Dir(name), string(m[2]))); err != nil {
			return err
		}
	}
	text, err := b.body(name)
	if err != nil {
		return err
	}
	var exported []string
	for _, m := range exportLine.FindAllSubmatch(text, -1) {
		exported = append(exported, string(m[1]))
	}
	text = exportLine.ReplaceAllFunc(text, func(m []byte) []byte { return m[len("export "):] })
	if left := leftOver.Find(text); left != nil {
		return fmt.Errorf("cannot bundle %s: unsupported import or export syntax in %q", name, left)
	}
	fmt.Fprintf(&b.out, "$m['%s']=(()=>{\n%sreturn{%s}})();\n", name, text, strings.Join(exported, ","))
	b.state[name] = 2
	return nil
}

// body is a module whose imports come from those that were added.
func (b *bundler) body(name string) ([]byte, error) {
	text, ok := b.modules[name]
	if !ok {
		return nil, fmt.Errorf("the JavaScript module %s does not exist", name)
	}
	return importLine.ReplaceAllFunc(text, func(line []byte) []byte {
		m := importLine.FindSubmatch(line)
		return fmt.Appendf(nil, "const{%s}=$m['%s'];\n", strings.ReplaceAll(string(m[1]), " as ", ":"), path.Join(path.Dir(name), string(m[2])))
	}), nil
}
