package jscheck

import (
	"strings"
	"testing"
)

var examples = map[string]string{
	"let count = 0; function onMessage(self) { count++; }":                                            "count",
	"var a = 1, n = 0\nconst main = () => ++n":                                                        "n",
	"let n = 0; function main(x) { n = n + x; return n; }":                                            "n",
	"let last; function main(x) { const d = x - last; last = x; return d; }":                          "last",
	"let on; function main(x) { if (x) { on = true; } return on; }":                                   "on",
	"let v; function onMessage(s, r) { v = r.v; } function onTimer(s) { s.emit({ v }); }":             "v",
	"const seen = new Map(); module.exports = { onMessage(s) { seen.set(s.key, 1); } };":              "seen",
	"const by = {}; function main(r) { r.list.forEach((x) => { by[r.id].sum += x; }); }":              "by",
	"function main() { globalThis.n ??= 0; }":                                                         "globalThis",
	"const t = []; for (let i = 0; i < 9; i++) { t[i] = i; } function main(x) { return t[x] === 1; }": "",
	"const t = {}; [1].forEach((x) => { t[x] = 1; }); (function () { t.a = 1; })();":                  "",
	"let n = 0; function main(n) { n++; }":                                                            "",
	"let n = 0; function main(r) { let { a, n } = r; n++; }":                                          "",
	"let n = 0; function main(s) { s.n++; /* n++ */ return 'n++' + `n++` + f(/n++[/']/); }":           "",
	"var i, out; function main(b) { out = []; for (i = 0; i < 3; i++) out.push(i); }":                 "",
}

func TestChangesOfGlobalsAreFound(t *testing.T) {
	for code, want := range examples {
		if got, line := ChangedGlobal(code); got != want || (got != "" && line != 1+strings.Count(code, "\n")) {
			t.Errorf("%s: %q in line %d, want %q", code, got, line, want)
		}
	}
}

func FuzzChangedGlobal(f *testing.F) {
	for code := range examples {
		f.Add(code)
	}
	f.Fuzz(func(t *testing.T, code string) {
		if name, line := ChangedGlobal(code); name != "" && !strings.Contains(strings.Split(code, "\n")[line-1], name) {
			t.Errorf("line %d lacks %q", line, name)
		}
	})
}
