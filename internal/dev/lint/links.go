package lint

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	fencedCode = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	inlineCode = regexp.MustCompile("`[^`\n]+`")
	pageLink   = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notAnchor  = regexp.MustCompile(`[^\p{L}\p{N}_\- ]`)

	// mention matches the path of a page of the manual, with an optional anchor, or the path of
	// an example. The path must start at the root of the repository.
	mention = regexp.MustCompile(`(?:^|[^\w/.-]|blob/main/)(docs/[\w/-]+\.md(?:#[\w-]+)?|examples/[\w/.-]*\w)`)
)

// Links checks that every relative link on a Markdown page leads to an existing file, and to an
// existing heading if the link has an anchor.
func Links(t *Tree) []string {
	var out []string
	for _, page := range slices.Sorted(maps.Keys(t.Texts)) {
		if path.Ext(page) != ".md" {
			continue
		}
		prose := blank(inlineCode, blank(fencedCode, t.Texts[page]))
		for _, m := range pageLink.FindAllSubmatchIndex(prose, -1) {
			link := string(prose[m[2]:m[3]])
			if strings.Contains(link, ":") {
				continue // a URL
			}
			file, anchor, _ := strings.Cut(link, "#")
			target := page
			if file != "" {
				target = path.Join(path.Dir(page), file)
			}
			if problem := t.missing(target, anchor); problem != "" {
				out = append(out, fmt.Sprintf("%s:%d: broken link %s: %s", page, lineAt(prose, m[0]), link, problem))
			}
		}
	}
	return out
}

// Mentions checks that every page of the manual and every example that is named by its path
// exists. It covers pages, comments, and the messages that the binary prints.
func Mentions(t *Tree) []string {
	texts := maps.Clone(t.Texts)
	for _, f := range t.Files {
		if !f.Test {
			texts[f.Path] = f.Source
		}
	}
	var out []string
	for _, p := range slices.Sorted(maps.Keys(texts)) {
		if path.Base(p) == ".gitignore" {
			continue // names files that exist only after an example has run
		}
		if !containsAny(texts[p], "docs/", "examples/") {
			continue
		}
		for n, line := range bytes.Split(texts[p], []byte("\n")) {
			if !containsAny(line, "docs/", "examples/") {
				continue
			}
			for _, m := range mention.FindAllSubmatch(line, -1) {
				file, anchor, _ := strings.Cut(string(m[1]), "#")
				if problem := t.missing(file, anchor); problem != "" {
					out = append(out, fmt.Sprintf("%s:%d: %s", p, n+1, problem))
				}
			}
		}
	}
	return out
}

// missing describes why a file, or the heading with the given anchor in it, cannot be found.
// It returns "" if both exist.
func (t *Tree) missing(file, anchor string) string {
	switch {
	case !t.names[file]:
		return file + " does not exist"
	case anchor != "" && !slices.Contains(t.anchorsOf(file), anchor):
		return file + " has no heading with the anchor #" + anchor
	}
	return ""
}

// anchorsOf returns the anchors of a page's headings, as GitHub derives them.
func (t *Tree) anchorsOf(page string) []string {
	all, known := t.anchors[page]
	if known {
		return all
	}
	seen := map[string]int{}
	for _, m := range heading.FindAllSubmatch(blank(fencedCode, t.Texts[page]), -1) {
		name := strings.ReplaceAll(notAnchor.ReplaceAllString(strings.ToLower(string(m[1])), ""), " ", "-")
		if seen[name]++; seen[name] > 1 {
			name += "-" + strconv.Itoa(seen[name]-1)
		}
		all = append(all, name)
	}
	t.anchors[page] = all
	return all
}

// blank removes the matches of a pattern but keeps their line breaks, so that line numbers
// stay correct.
func blank(pattern *regexp.Regexp, text []byte) []byte {
	return pattern.ReplaceAllFunc(text, func(m []byte) []byte {
		return bytes.Repeat([]byte("\n"), bytes.Count(m, []byte("\n")))
	})
}

// containsAny reports whether text contains one of the words. The rules call it before a regular
// expression that begins with alternatives, which would take seconds to scan the whole tree.
func containsAny(text []byte, words ...string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return bytes.Contains(text, []byte(w)) })
}

func lineAt(text []byte, offset int) int {
	return 1 + bytes.Count(text[:offset], []byte("\n"))
}
