package console

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

const (
	maxResults      = 20
	maxPageSections = 3 // the number of sections that make up the score of a page
)

// The parameters of BM25F. A term in a section's text counts once.
const (
	saturation    = 2.6 // k1
	lengthPenalty = 0.6 // b
	headingCount  = 4
	titleCount    = 3
	summaryCount  = 1
	linkCount     = 2
	keywordCount  = 3
)

// The weights of the other parts of a score.
const (
	passageWeight = 1.0
	phraseWeight  = 0.35
	subjectWeight = 0.9
	// The share of a score that comes from the best sections of the same page.
	pageShare = 0.3
	// The query equals a heading, such as a command, or the key or function that a row describes.
	exactFactor = 1.7
	// The index lists the page among those that most users need.
	essentialFactor = 1.12
	// Each further result from the same page is multiplied by this factor once more, so that one
	// page does not fill the top of the list.
	samePageFactor = 0.86
)

// hit is a section that matches a query.
type hit struct {
	*section
	passage string // the passage that matches best
	score   float64
}

// search returns the best sections for a query, best first. A score has three parts:
//
//  1. BM25F over the section's text, heading and keywords, the links to the section, and the page's
//     title and summary.
//  2. The best passage, which counts terms that occur together or as a phrase. This part finds an
//     error message or a key in a long table, which BM25 would penalize for its length.
//  3. How completely the query names the subject: the heading, a keyword phrase, or the first cell
//     of a table row.
//
// The sum is scaled by the share of the query that the section matches, and by [section.prior].
// Finally, [weighPages] takes the other sections of each page into account.
func (x *searchIndex) search(q *query) []hit {
	var hits []hit
	for _, s := range x.sections {
		if h := x.score(q, s); h.score > 0 {
			hits = append(hits, h)
		}
	}
	byScore := func(a, b hit) int { return cmp.Compare(b.score, a.score) }
	slices.SortStableFunc(hits, byScore)
	weighPages(hits)
	slices.SortStableFunc(hits, byScore)
	return hits[:min(len(hits), maxResults)]
}

// weighPages adjusts the scores of hits that are sorted best first. If several sections of a page
// match well, the page is probably about the subject, so its best section rises above a section
// that mentions the subject in passing.
func weighPages(hits []hit) {
	pageScore, earlier := map[string]float64{}, map[string]float64{}
	for i, h := range hits {
		if earlier[h.page] < maxPageSections {
			pageScore[h.page] += h.score
		}
		hits[i].score = math.Pow(h.score, 1-pageShare) * math.Pow(samePageFactor, earlier[h.page])
		earlier[h.page]++
	}
	for i, h := range hits {
		hits[i].score *= math.Pow(pageScore[h.page], pageShare)
	}
}

func (x *searchIndex) score(q *query, s *section) hit {
	var counts, quality [maxQueryTerms]float64
	count := func(terms []termID, times float64) {
		for _, id := range terms {
			for _, m := range q.matches[id] {
				counts[m.position] += times * m.weight * m.weight
				quality[m.position] = max(quality[m.position], m.weight)
			}
		}
	}
	count(s.headingTerms, headingCount)
	count(s.titleTerms, titleCount)
	count(s.summaryTerms, summaryCount)
	count(s.linkTerms, linkCount)
	count(s.keywordTerms, keywordCount)
	h, best := hit{section: s}, 0.0
	exact := strings.EqualFold(q.text, s.heading)
	isName := strings.ContainsAny(q.text, "._") // a plain word labels too many rows
	for i, p := range s.passages {
		if rest, ok := strings.CutPrefix(p.text, q.text); ok && p.label > 0 {
			exact = exact || strings.HasPrefix(rest, "(") || isName && strings.HasPrefix(rest, cellSeparator)
		}
		count(p.terms, 1/(1-lengthPenalty+lengthPenalty*float64(s.length)/max(1, x.meanLength)))
		if score := q.passageScore(p.terms, p.label); i == 0 || score > best {
			h.passage, best = p.text, score
		}
	}
	h.score = max(best, q.passageScore(s.headingTerms, len(s.headingTerms)))
	for _, keyword := range s.keywords {
		h.score = max(h.score, q.passageScore(keyword, len(keyword)))
	}
	var matched, total float64
	for i, rarity := range q.rarity {
		h.score += rarity * math.Sqrt(quality[i]) * counts[i] * (saturation + 1) / (counts[i] + saturation)
		matched += rarity * math.Sqrt(quality[i])
		total += rarity
	}
	if matched > 0 {
		h.score *= math.Sqrt(matched/total) * s.prior()
	}
	if exact {
		h.score *= exactFactor
	}
	if s.essential {
		h.score *= essentialFactor
	}
	return h
}

// passageScore scores a passage or heading, whose first label terms name its subject.
func (q *query) passageScore(terms []termID, label int) float64 {
	var found, inPhrase, inLabel [maxQueryTerms]float64
	var previous []termMatch
	named := 0.0 // the share of the label that the query matches
	for i, id := range terms {
		for _, m := range q.matches[id] {
			found[m.position] = max(found[m.position], m.weight)
			if i < label {
				inLabel[m.position] = max(inLabel[m.position], m.weight)
			}
			for _, before := range previous {
				if before.position == m.position-1 {
					inPhrase[m.position] = max(inPhrase[m.position], m.weight*before.weight)
				}
			}
		}
		if previous = q.matches[id]; i < label && previous != nil {
			named += 1 / float64(label)
		}
	}
	var score, subject, total float64
	for i, rarity := range q.rarity {
		score += rarity * (passageWeight*found[i] + phraseWeight*inPhrase[i])
		subject += rarity * inLabel[i]
		total += rarity
	}
	if subject > 0 {
		score += subjectWeight * subject * named * math.Sqrt(subject/total)
	}
	return score
}

// prior ranks the pages that explain a task above those that mention everything in passing.
func (s *section) prior() float64 {
	switch page := s.page; {
	case page == manualIndex, strings.HasPrefix(page, "internals/"):
		return 0.5
	case page == "reference/admin-routes.md", page == "reference/metrics.md", strings.HasPrefix(s.heading, "gemello bench "):
		return 0.65
	case page == "operate/upgrade.md", page == "reference/commands.md", page == "performance.md":
		return 0.85
	case strings.HasPrefix(page, "reference/"):
		return 0.92
	}
	return 1
}
