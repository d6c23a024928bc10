package library

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// FirstMatch is substring(text FROM pattern).
const FirstMatch = "substring from"

var regexFunctions = map[string]*Function{
	"regexp_like":  matching(booleanType, func(re *regexp.Regexp, s string) value { return windows.BitOf(re.MatchString(s)) }),
	"regexp_match": matching(textType.Array(), groups),
	FirstMatch: matching(textType, func(re *regexp.Regexp, s string) value {
		all := groups(re, s)
		return *optional(all.Array(), 0)
	}),
	"regexp_replace": {Args: types{textType, textType, textType, textType}, Optional: 1, Result: textType, Match: replaceMatches},
}

var (
	escapesOfGo    = strings.NewReplacer(`\\`, `\\`, `\y`, `\b`, `\Y`, `\B`, `\Z`, `\z`)
	lazyQuantifier = regexp.MustCompile(`[^\\][*+?}]\?`)
)

// Pattern converts a regular expression and its flags to Go's syntax. PostgreSQL takes the longest of the
// matches that begin at one place, unless a quantifier asks for less.
func Pattern(pattern, flags string) (source string, longest bool, err error) {
	if strings.Trim(flags, "cgi") != "" {
		return "", false, errkind.Errorf(errkind.NotSupported, "the flags %.20q are not supported; use i to ignore case, and g to replace all matches", flags)
	}
	mode := "(?-i)"
	if strings.HasSuffix(strings.TrimRight(flags, "g"), "i") {
		mode = "(?i)"
	}
	return mode + escapesOfGo.Replace(pattern), !lazyQuantifier.MatchString(pattern), nil
}

// matching returns a function of the first match.
func matching(result syntax.Type, f func(re *regexp.Regexp, s string) value) *Function {
	return &Function{Args: types{textType, textType, textType}, Optional: 1, Result: result, Match: func(re *regexp.Regexp, a []value) (value, error) {
		if strings.Contains(optional(a, 2).Str(), "g") {
			return value{}, errors.New("only regexp_replace takes the flag g")
		}
		return f(re, a[0].Str()), nil
	}}
}

// groups returns the groups of the first match, or the whole match if the pattern has no groups.
func groups(re *regexp.Regexp, s string) value {
	match := re.FindStringSubmatchIndex(s)
	if match == nil {
		return value{}
	}
	if len(match) > 2 {
		match = match[2:]
	}
	return arrayOf(slices.Collect(slices.Chunk(match, 2)), func(at []int) value {
		if at[0] < 0 {
			return value{}
		}
		return windows.StringOf(s[at[0]:at[1]])
	})
}

// maxSearched limits the matches times the bytes that each can cost, since a search may read all of the text.
const maxSearched = 1 << 24

func replaceMatches(re *regexp.Regexp, a []value) (value, error) {
	s, replacement := a[0].Str(), a[2].Str()
	wanted, allowed := 1, 1+maxSearched/(1+len(s)*len(a[1].Str())+len(replacement))
	if strings.Contains(optional(a, 3).Str(), "g") {
		wanted = allowed + 1
	}
	matches := re.FindAllStringSubmatchIndex(s, wanted)
	if len(matches) > allowed {
		return value{}, errors.New("the string is too long for so many matches; use replace or translate")
	}
	var out []byte
	end := 0
	for _, match := range matches {
		out, end = expand(append(out, s[end:match[0]]...), replacement, s, match), match[1]
		if len(out) > maxText {
			return value{}, errTooLong
		}
	}
	return windows.StringOf(string(out) + s[end:]), nil
}

// expand appends a replacement, in which \1 to \9 are the groups of a match, and \& is the whole match.
func expand(out []byte, replacement, s string, match []int) []byte {
	for i := 0; i < len(replacement) && len(out) <= maxText; i++ {
		c := replacement[i]
		if c == '\\' && i+1 < len(replacement) {
			if group := strings.IndexByte("&123456789", replacement[i+1]); group >= 0 {
				if 2*group < len(match) && match[2*group] >= 0 {
					out = append(out, s[match[2*group]:match[2*group+1]]...)
				}
				i++
				continue
			}
			if replacement[i+1] == '\\' {
				i++
			}
		}
		out = append(out, c)
	}
	return out
}
