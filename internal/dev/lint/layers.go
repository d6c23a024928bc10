package lint

import (
	"fmt"
	"slices"
	"strings"
)

// layers lists the top-level folders from the top down, as the table in CONTRIBUTING.md does. A folder
// imports only folders on lower lines.
var layers = [][]string{
	{"cmd", "test", "deploy"},
	{"edge"},
	{"bench"},
	{"features"},
	{"hub"},
	{"actors", "api"},
	{"sinks"},
	{"ingest", "sql"},
	{"cluster", "persistence"},
	{"windows"},
	{"device", "console", "docs", "examples"},
	{"internal"},
}

// Layers checks the imports between top-level folders, and that no feature imports another feature.
//
// A test may use fixtures from a higher folder. But a test below features must not import a feature,
// so that adding or removing a feature never changes the packages that the feature builds on.
func Layers(t *Tree) []string {
	var out []string
	for _, f := range t.Files {
		if layerOf(f.Package) < 0 {
			out = append(out, fmt.Sprintf("%s: the folder %s has no layer: add the folder to internal/dev/lint/layers.go", f.Path, topFolder(f.Package)))
			continue
		}
		for _, i := range f.AST.Imports {
			pkg, ok := ours(strings.Trim(i.Path.Value, `"`))
			if !ok {
				continue
			}
			if why := layerViolation(f.Package, pkg, f.Test); why != "" {
				out = append(out, fmt.Sprintf("%s: %s imports %s: %s", t.at(i), f.Package, pkg, why))
			}
		}
	}
	return out
}

// layerViolation returns why an import is not allowed, or empty text.
func layerViolation(from, to string, test bool) string {
	switch a, b := featureOf(from), featureOf(to); {
	case a != "" && b != "" && a != b:
		return "features are independent of each other; move what they share to a lower folder"
	case topFolder(from) == topFolder(to), layerOf(to) > layerOf(from):
		return ""
	case topFolder(to) == "features":
		return "features plug in from above, through hub.Feature"
	case test:
		return ""
	}
	return "a top-level folder imports only the folders below it in CONTRIBUTING.md"
}

func topFolder(pkg string) string {
	top, _, _ := strings.Cut(pkg, "/")
	return top
}

// layerOf returns the index in layers, or -1.
func layerOf(pkg string) int {
	return slices.IndexFunc(layers, func(layer []string) bool { return slices.Contains(layer, topFolder(pkg)) })
}

// featureOf returns the name of the feature that a package belongs to, or empty text.
func featureOf(pkg string) string {
	if below, ok := strings.CutPrefix(pkg, "features/"); ok {
		return topFolder(below)
	}
	return ""
}
