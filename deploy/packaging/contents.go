package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// component is a part of a binary as CycloneDX 1.6 describes it.
type component struct {
	Type    string `json:"type"`
	Ref     string `json:"bom-ref"`
	Name    string `json:"name"`
	Version string `json:"version"`
	PURL    string `json:"purl"`
	Hashes  []hash `json:"hashes,omitempty"`
}

type hash struct {
	Algorithm string `json:"alg"`
	Content   string `json:"content"`
}

func newComponent(kind, name, version string) component {
	purl := "pkg:golang/" + name + "@" + strings.ReplaceAll(version, "+", "%2B")
	return component{Type: kind, Ref: purl, Name: name, Version: version, PURL: purl}
}

// bom lists the modules that the linker put into the binary, and Go itself.
func (r *release) bom() ([]byte, error) {
	self := newComponent("application", r.info.Main.Path, "v"+r.version)
	self.Hashes = []hash{{"SHA-256", fmt.Sprintf("%x", sha256.Sum256(r.binary))}}
	parts := []component{newComponent("library", "stdlib", strings.TrimPrefix(r.info.GoVersion, "go"))}
	for _, m := range r.info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}
		parts = append(parts, newComponent("library", m.Path, m.Version))
	}
	text, err := json.MarshalIndent(map[string]any{
		"bomFormat": "CycloneDX", "specVersion": "1.6", "version": 1,
		"metadata": map[string]any{"component": self}, "components": parts,
	}, "", "  ")
	return append(text, '\n'), err
}

// licenseName fits the files that a copy must come with.
var licenseName = regexp.MustCompile(`(?i)^(licen[cs]es?|copying|notice|patents|unlicense)([.-].*)?$`)

// collectLicenses returns the terms of everything in the binary but gemello's own: those
// beside each package and in the directories above it, up to its module's.
func (r *release) collectLicenses() ([]byte, error) {
	const each = `{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}}` + "\t" + `{{.Dir}}` + "\t" + `{{$.Dir}}{{end}}{{end}}`
	list, err := r.tool("go", "list", "-deps", "-f", each, "./cmd/gemello")
	if err != nil {
		return nil, err
	}
	goroot, err := r.tool("go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	root := strings.TrimSpace(string(goroot))
	found := map[string][]string{"Leaflet": {"console/leaflet/LICENSE"}} // module -> files
	lines := append(strings.Split(string(list), "\n"), "Go\t"+root+"\t"+root)
	for _, line := range lines {
		f := strings.Split(strings.TrimSpace(line), "\t")
		if len(f) != 3 {
			continue
		}
		module, top, dir := f[0], f[1], f[2]
		for ; len(dir) >= len(top); dir = filepath.Dir(dir) {
			entries, err := os.ReadDir(dir)
			if err != nil {
				return nil, err
			}
			for _, e := range entries {
				if path := filepath.Join(dir, e.Name()); licenseName.MatchString(e.Name()) && e.Type().IsRegular() && !slices.Contains(found[module], path) {
					found[module] = append(found[module], path)
				}
			}
		}
		if len(found[module]) == 0 {
			return nil, fmt.Errorf("%s: no license in %s, so copies may not be passed on", module, top)
		}
	}
	return joinLicenses(found)
}

func joinLicenses(found map[string][]string) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString("gemello contains the following, each under its own terms.\n")
	for _, m := range slices.Sorted(maps.Keys(found)) {
		slices.Sort(found[m])
		for _, path := range found[m] {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(&b, "\n==== %s: %s\n\n%s\n", m, filepath.Base(path), bytes.TrimSpace(text))
		}
	}
	return b.Bytes(), nil
}
