package verify

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"
)

// patches is what writers and readers know of one section of a twin that has many of
// both, through any node.
//
// The log says in which order patches were applied. So nothing has to be guessed: an
// answer must name the version that its patch has there, and a reader must see the merge
// of all patches up to the version that it got. And whoever asks must not be shown less
// than somebody has been told before: that is how an owner shows that is one no more.
type patches struct {
	mu   sync.Mutex // guards the following
	last int64      // number of the newest patch
	seen []sighting
}

// sighting is an answer to a patch or to a read.
type sighting struct {
	node         string // that answered
	began, ended time.Time
	version      int64
	patch        int64      // 0: a read
	doc          properties // of a read
}

func (p *patches) next() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last++
	return p.last
}

func (p *patches) saw(s sighting) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seen = append(p.seen, s)
}

// judgePatches compares what was seen of a section with the patches that the log has of
// it, in order. It returns the section as it must be now.
func (v *ClusterVerdict) judgePatches(name string, p *patches, logged []int64) view {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := view{version: 1}
	docs := make([]properties, 1, len(logged)+1) // docs[i] is that of version i+1
	version := map[int64]int64{}                 // by patch
	for _, n := range logged {
		now.version, now.doc = now.version+1, now.doc.with(n)
		docs = append(docs, now.doc)
		if n <= 0 || n > p.last {
			v.find(&v.Wrong, "%s: patch %d is in the log but was never sent", name, n)
		} else if version[n] != 0 {
			v.find(&v.Doubled, "%s: patch %d was sent once but created versions %d and %d", name, n, version[n], now.version)
		}
		version[n] = now.version
	}
	off := int64(0) // by how much answers are, since the last finding
	for _, s := range p.seen {
		by := fmt.Sprintf("by %s at %s", s.node, clock(s.ended))
		switch {
		case s.patch > 0 && version[s.patch] == 0:
			v.find(&v.Lost, "%s: patch %d was accepted %s but is not in the log", name, s.patch, by)
		case s.patch > 0:
			if d := s.version - version[s.patch]; d != off {
				off = d
				v.find(&v.Wrong, "%s: patch %d was acknowledged with version %d %s, but it created version %d", name, s.patch, s.version, by, version[s.patch])
			}
		case off != 0: // one patch too many, or too few, and all versions after it are wrong
		case s.version < 1 || s.version > now.version:
			v.find(&v.Wrong, "%s: version %d was returned %s, but the latest version in the log is %d", name, s.version, by, now.version)
		case docs[s.version-1] != s.doc:
			v.find(&v.Wrong, "%s: version %d was returned %s as %+v; expected %+v", name, s.version, by, s.doc, docs[s.version-1])
		}
	}
	v.judgeOrder(name, p.seen)
	return now
}

// judgeOrder finds answers that are older than one that somebody had before he asked.
func (v *ClusterVerdict) judgeOrder(name string, seen []sighting) {
	began := slices.SortedFunc(slices.Values(seen), func(a, b sighting) int { return a.began.Compare(b.began) })
	ended := slices.SortedFunc(slices.Values(seen), func(a, b sighting) int {
		return cmp.Or(a.ended.Compare(b.ended), cmp.Compare(a.version, b.version))
	})
	newest := sighting{}
	for _, s := range began {
		for len(ended) > 0 && ended[0].ended.Before(s.began) {
			if ended[0].version > newest.version {
				newest = ended[0]
			}
			ended = ended[1:]
		}
		if s.version < newest.version {
			v.find(&v.Outdated, "%s: %s returned the stale version %d at %s, after %s had returned version %d at %s",
				name, s.node, s.version, clock(s.ended), newest.node, newest.version, clock(newest.ended))
		}
	}
}
