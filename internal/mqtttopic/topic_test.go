package mqtttopic

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestMatch(t *testing.T) {
	for _, c := range []struct {
		filter, topic string
		want          bool
	}{
		{"a/#", "a", true}, {"a/#", "a/", true}, {"a/#", "a/b/c", true}, {"a/#", "ab", false},
		{"a/+", "a", false}, {"a/+", "a/", true}, {"a/+", "a/b/c", false}, {"+", "/a", false}, {"+/+", "/a", true},
		{"#", "$SYS/a", false}, {"+/a", "$SYS/a", false}, {"$SYS/#", "$SYS/a", true}, {"a/+", "a/$b", true},
		{"a", "A", false}, {"a/b", "a", false}, {"+/#", "a", true},
	} {
		if got := Match(c.filter, c.topic); got != c.want {
			t.Errorf("Match(%q, %q) = %v", c.filter, c.topic, got)
		}
	}
}

func TestInvalidFiltersAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"": "is empty", "a#": "whole level", "a/+b": "whole level", "#/a": "last level", "#/": "last level", "a\x00": "UTF-8",
		strings.Repeat("a/", 64): "65 levels", strings.Repeat("+/", 5000): "10000 bytes",
		"$share/g": "GROUP/FILTER", "$share//a": "GROUP/FILTER", "$share/+/a": "GROUP/FILTER", "$share/g/a#": "whole level",
	} {
		if _, _, err := CutShare(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("CutShare(%.20q): %v, want %q", text, err, want)
		}
	}
	if group, filter, err := CutShare("$share/g/a/#"); group != "g" || filter != "a/#" || err != nil {
		t.Errorf("got %q, %q, %v", group, filter, err)
	}
}

func TestTreeKeepsManyValuesOfOneFilter(t *testing.T) {
	var tree Tree[int]
	var want []int
	for i := range 200 {
		tree.Add("a/+", i%100)
	}
	for i := range 100 {
		if i%3 == 0 {
			want = append(want, i)
		} else {
			tree.Remove("a/+", i)
		}
	}
	if got := slices.Sorted(tree.Match("a/b")); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// matchByRegexp is a second implementation of Match.
func matchByRegexp(filter, topic string) bool {
	if topic[0] == '$' && (filter[0] == '+' || filter[0] == '#') {
		return false
	}
	pattern := strings.NewReplacer(`\+`, `[^/]*`, `/#`, `(/.*)?`, `#`, `.*`).Replace(regexp.QuoteMeta(filter))
	return regexp.MustCompile(`(?s)\A` + pattern + `\z`).MatchString(topic)
}

func FuzzFilters(f *testing.F) {
	f.Add("a/# a/+/c +/+/+ # $share/g/a/b/c a/b/c/#", "a/b/c")
	f.Add("+/# /# $a/+ # +", "$a/")
	f.Add(`a\/+ //+ /+/`, "//")
	f.Fuzz(func(t *testing.T, texts, topic string) {
		if CheckTopic(topic) != nil {
			return
		}
		var tree Tree[string]
		var want []string
		filters := map[string]string{}
		for i, text := range strings.Fields(texts) {
			_, filter, err := CutShare(text)
			if err != nil {
				continue
			}
			name := strconv.Itoa(i)
			filters[name] = filter
			tree.Add(filter, name)
			matches := matchByRegexp(filter, topic)
			if Match(filter, topic) != matches || matches && !strings.HasPrefix(topic, Prefix(filter)) {
				t.Fatalf("filter %q, topic %q: Match or Prefix is wrong; the filter matches: %v", filter, topic, matches)
			}
			if matches {
				want = append(want, name)
			}
		}
		slices.Sort(want)
		if got := slices.Sorted(tree.Match(topic)); !slices.Equal(got, want) {
			t.Fatalf("the tree finds %v, want %v", got, want)
		}
		for name, filter := range filters {
			tree.Remove(filter, name)
		}
		if root := tree.root; root.first != nil || len(root.children) > 0 || root.one != nil || root.rest != nil {
			t.Fatal("the tree keeps nodes without values")
		}
	})
}

func TestTreeNeedsOneAllocationForEachLevel(t *testing.T) {
	filter := strings.Repeat("a/", 63) + "a"
	if n := testing.AllocsPerRun(1, func() { new(Tree[int]).Add(filter, 1) }); n > 70 {
		t.Errorf("a filter with 64 levels takes %v allocations", n)
	}
}
