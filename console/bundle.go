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

// entry is the module that runs first, and also the name of the script that the page loads.
const entry = "console.js"

// What modules begin and end with. They are written so that a line has the whole of it: those
// that aren't are refused.
var (
	importLine = regexp.MustCompile(`(?m)^import\{([^}]*)\}from '([^']+)';\n?`)
	exportLine = regexp.MustCompile(`(?m)^export (?:async )?(?:const|class|function\*?) ?([\w$]+)`)
	screenCall = regexp.MustCompile("import\\(`\\./([^`]*)`\\)")
	partCall   = regexp.MustCompile(`import\('\./([^']*)'\)`)
	leftOver   = regexp.MustCompile(`(?m)^(?:import|export)\b.*`)
)

// onDemand lists the screens that the browser loads only when the user opens them. Most users never
// do, so these screens should not delay the first page. A screen can also load such a module itself,
// with import('./NAME.js').
var onDemand = []string{
	"screens/actors.js", "screens/alarms.js", "screens/alarms-rules.js", "screens/repairs.js", "screens/pipeline-edit.js",
	"screens/access.js", "screens/audit.js", "screens/edge.js", "screens/files.js", "screens/jobs.js", "screens/login.js", "screens/mqtt.js",
	"screens/metrics.js", "screens/pools.js", "screens/pipelines.js", "screens/nodes.js", "screens/dead-letters.js",
	"screens/provisioning.js", "screens/routes.js", "screens/sinks.js", "screens/sql.js",
	"screens/types.js", "screens/updates.js", "screens/updates-offer.js", "screens/users.js", "screens/webhooks.js",
	"screens/certificates.js", "screens/certificates-device.js", "screens/device-controls.js", "screens/device-reread.js",
	"screens/dashboards.js", "screens/dashboard.js", "screens/dashboard-add.js", "screens/builder.js",
	"screens/dashboard-map.js", "screens/dashboard-control.js", "screens/dashboard-csv.js", "screens/dashboard-table.js", "screens/dashboard-states.js",
	"screens/alarms-panel.js", "screens/builder-map.js", "screens/builder-variable.js", "screens/builder-panel.js", "screens/builder-settings.js", "screens/results.js",
	"screens/resource-edit.js", "screens/resource-links.js", "screens/topics.js",
	"screens/device-corrections.js", "screens/device-periods.js", "screens/device-download.js", "screens/device-erase.js", "screens/result-code.js",
	"screens/telemetry.js",
	"screens/imports.js", "screens/sensors.js", "screens/form-flags.js", "screens/form-tags.js",
}

// loader returns the exports of a screen, and first fetches the screen if it is loaded on demand. Each
// attempt has its own URL, because a browser remembers that an import has failed. A screen from
// another version of the console is refused, because it may need exports that this version lacks.
// Callers that ask for a screen at the same time share one attempt.
const loader = `let $attempt=0;
const $loading={};
async function $load(name){
return $m[name]??($loading[name]??=$fetch(name).finally(()=>delete $loading[name]))}
async function $fetch(name){
const part=await import('./'+name+'?'+$attempt++).catch(()=>{throw new Error('Cannot load this page, because the node is not responding.')});
if(part.version!=='%s')throw new Error('The node now has another version of the console. Reload the page.');
part.add($m,$load);
return $m[name]}
`

// bundle joins the modules into few scripts, so that a browser asks once and gets what compresses as a
// whole: a hundred small files take a third more. Each module becomes a function that returns
// what it exports; the entry stays as it is, at the end.
//
//	const $m = {};
//	$m['base/nodes.js'] = (() => { const { Shared } = $m['base/state.js']; …; return { h, s }; })();
//
// Each screen in later gets a script of its own, with the modules that the entry's script lacks. The
// modules named after such a screen, NAME-PART.js, are in the entry's script only if another screen
// imports them. bundle returns the scripts by name.
func bundle(modules map[string][]byte, later []string) (map[string][]byte, error) {
	first := bundler{modules: modules, state: map[string]int{}}
	first.out.WriteString("const $m={};\n")
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		deferred := slices.ContainsFunc(later, func(screen string) bool {
			return name == screen || strings.HasPrefix(name, strings.TrimSuffix(screen, ".js")+"-")
		})
		if name == entry || deferred {
			continue
		}
		if err := first.add(name); err != nil {
			return nil, err
		}
	}
	text, err := first.body(entry)
	if err != nil {
		return nil, err
	}
	version := tagOf(first.out.Bytes())
	fmt.Fprintf(&first.out, loader, version)
	first.out.Write(screenCall.ReplaceAll(text, []byte("$$load(`$1`)")))
	scripts := map[string][]byte{entry: first.out.Bytes()}
	for _, screen := range later {
		part := bundler{modules: modules, state: maps.Clone(first.state)}
		if err := part.add(screen); err != nil {
			return nil, err
		}
		scripts[screen] = fmt.Appendf(nil, "export const version='%s';\nexport function add($m,$load){\n%s}\n", version, &part.out)
	}
	return scripts, nil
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
	text = partCall.ReplaceAll(text, []byte("$$load('"+path.Dir(name)+"/$1')"))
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
