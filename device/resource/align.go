package resource

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// align makes two versions of a YAML value name their common parts alike. Otherwise a new title, a new name or an
// inserted panel would look like a change of all the settings below it or after it. align returns the renamed
// members of maps. Either version may be nil.
func align(key string, old, next *yaml.Node) (renamed []Change) {
	if old == nil || next == nil || old.Kind != next.Kind {
		keyAllByTitles(old)
		keyAllByTitles(next)
		return nil
	}

	switch next.Kind {
	case yaml.SequenceNode:
		if !alignTitles(old, next) {
			return alignItems(key, old, next)
		}
	case yaml.MappingNode:
		if key != "" { // at the top, another key is another setting
			renamed = alignNames(key, old, next)
		}
	default:
		return nil
	}

	for pair := range slices.Chunk(next.Content, 2) {
		renamed = append(renamed, align(memberKey(key, pair[0].Value), member(old, pair[0].Value), pair[1])...)
	}
	for pair := range slices.Chunk(old.Content, 2) {
		if member(next, pair[0].Value) == nil {
			keyAllByTitles(pair[1])
		}
	}
	return renamed
}

// alignItems aligns the items of two lists by their places.
func alignItems(key string, old, next *yaml.Node) (renamed []Change) {
	for i := range min(len(old.Content), len(next.Content)) {
		renamed = append(renamed, align(itemKey(key, i), old.Content[i], next.Content[i])...)
	}
	return renamed
}

// alignTitles turns two lists into maps, if the items of each have distinct titles. An item that was retitled gets
// its new title as its key in both.
func alignTitles(old, next *yaml.Node) bool {
	before, isTitled := byTitles(old)
	after, staysTitled := byTitles(next)
	if !isTitled || !staysTitled || len(before)+len(after) == 0 {
		return false
	}
	old.Kind, old.Content = yaml.MappingNode, before
	next.Kind, next.Content = yaml.MappingNode, after

	for added := range slices.Chunk(after, 2) {
		if member(old, added[0].Value) != nil {
			continue
		}

		// An item is the same if it has kept at least half of its other settings.
		var best *yaml.Node
		settings, most := len(added[1].Content)/2-1, -1
		for removed := range slices.Chunk(before, 2) {
			if member(next, removed[0].Value) != nil {
				continue
			}
			if kept := commonSettings(removed[1], added[1]); kept > most && 2*kept >= settings {
				best, most = removed[0], kept
			}
		}
		if best != nil {
			best.Value = added[0].Value
		}
	}
	return true
}

// alignNames gives a member of the old map its new name, if nothing else about the member has changed.
func alignNames(key string, old, next *yaml.Node) (renamed []Change) {
	for i := 0; i < len(next.Content); i += 2 {
		name := next.Content[i].Value
		if member(old, name) != nil {
			continue
		}

		for removed := range slices.Chunk(old.Content, 2) {
			if member(next, removed[0].Value) == nil && sameValue(removed[1], next.Content[i+1]) {
				renamed = append(renamed, Change{key, removed[0].Value, name})
				removed[0].Value = name
				break
			}
		}
	}
	return renamed
}

// keyAllByTitles turns the lists with distinct titles in a value, which may be nil, into maps.
func keyAllByTitles(value *yaml.Node) {
	if value == nil {
		return
	}
	Walk("", value, func(_ string, n *yaml.Node) bool {
		if pairs, _ := byTitles(n); pairs != nil {
			n.Kind, n.Content = yaml.MappingNode, pairs
		}
		return true
	})
}

// byTitles returns the items of a list as the content of a map, or false unless they have distinct titles.
func byTitles(list *yaml.Node) (pairs []*yaml.Node, ok bool) {
	if list.Kind != yaml.SequenceNode {
		return nil, false
	}

	seen := map[string]bool{}
	for _, item := range list.Content {
		title := member(item, "title")
		if title == nil || title.Value == "" || seen[title.Value] {
			return nil, false
		}
		seen[title.Value] = true
		pairs = append(pairs, &yaml.Node{Value: `"` + title.Value + `"`}, item)
	}
	return pairs, true
}

// member returns the value of a map's member, or nil.
func member(n *yaml.Node, name string) *yaml.Node {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return n.Content[i+1]
		}
	}
	return nil
}

func commonSettings(a, b *yaml.Node) (n int) {
	for pair := range slices.Chunk(a.Content, 2) {
		if other := member(b, pair[0].Value); other != nil && sameValue(pair[1], other) {
			n++
		}
	}
	return n
}

func sameValue(a, b *yaml.Node) bool {
	return a.Kind == b.Kind && a.Value == b.Value && slices.EqualFunc(a.Content, b.Content, sameValue)
}
