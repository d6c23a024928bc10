package panels

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/sql/syntax"
)

// queryText is the SQL of a panel, with the places where it groups by @bucket.
//
// @bucket is a number of seconds, which cannot express a month. So the panel writes the months into the text, and
// likewise the time by which the row of a window finds its bucket. Why not teach the parser: it would need a
// variable that is a number in some places and a unit in others, which only panels use.
type queryText struct {
	sql      string
	postgres bool
	tokens   []token
	// widths are the arguments that give a window or a bucket the length @bucket. times are the arguments that
	// such buckets round.
	widths []width
	times  []tokens
	// usesBucket says that the text has @bucket, and countsSeconds that it also has it outside of widths.
	usesBucket, countsSeconds bool
}

// token is a word or a symbol at the bytes [from, to) of the text.
type token struct{ from, to int }

// tokens are those with the indexes [first, end).
type tokens struct{ first, end int }

type width struct {
	tokens
	inMonths string // a format
}

// The patterns match the tokens in lower case, with a space after each. A name in quotes is the token "".
const (
	namePattern   = `(?:""|[\pL_$][\pL\pN_$]*) `
	secondPattern = `interval '1_?s(?:ec(?:onds?)?)?' `
)

var (
	windowWidth = regexp.MustCompile(`\btumbling(?:window)? \( (?:duration \( )?((?:seconds?|ss?) , @bucket )(?:\) |, ')`)
	bucketWidth = regexp.MustCompile(`\btime_bucket(?:_gapfill)? \( (@bucket |@bucket \* ` + secondPattern + `|` + secondPattern + `\* @bucket ), ` +
		`(?:((?:` + namePattern + `\. )?` + namePattern + `|system \. timestamp \( \) )[,)])?`)
	// plainSource matches a query over one source, up to its windows.
	plainSource = regexp.MustCompile(`^select .*?\bfrom (` + namePattern + `(?:as )?(?:` + namePattern + `)??)(where .*)?group by `)
)

// readText finds the uses of @bucket in a query that compiles.
func readText(q definition.Query) *queryText {
	t := &queryText{sql: q.SQL, postgres: q.IsPostgres()}
	t.split()
	words := t.words()

	for _, match := range windowWidth.FindAllStringSubmatchIndex(words, -1) {
		t.widths = append(t.widths, width{tokensAt(words, match[2:]), "month, %d"})
	}
	for _, match := range bucketWidth.FindAllStringSubmatchIndex(words, -1) {
		t.widths = append(t.widths, width{tokensAt(words, match[2:]), "interval '%d months'"})
		if match[4] >= 0 {
			t.times = append(t.times, tokensAt(words, match[4:]))
		}
	}

	uses := strings.Count(words, " @"+definition.Bucket+" ")
	t.usesBucket, t.countsSeconds = uses > 0, uses > len(t.widths)
	return t
}

func (t *queryText) split() {
	offsets := map[syntax.Pos]int{}
	next := syntax.Pos{Line: 1, Column: 1}
	for i, r := range t.sql + "\n" {
		offsets[next] = i
		next.Column++
		if r == '\n' {
			next = syntax.Pos{Line: next.Line + 1, Column: 1}
		}
	}

	anyValue := func(string) (syntax.Variable, error) { return syntax.Variable{All: true}, nil }
	lexer := syntax.NewLexer(t.sql, &syntax.Options{Finite: true, Postgres: t.postgres, Variables: anyValue})
	for found := lexer.Next(); found.Kind != syntax.TokenEnd && found.Kind != syntax.TokenInvalid; found = lexer.Next() {
		t.tokens = append(t.tokens, token{offsets[found.Pos], offsets[lexer.Pos()]})
	}
}

// words returns the text for the patterns.
func (t *queryText) words() string {
	var b strings.Builder
	for _, token := range t.tokens {
		word := strings.ToLower(t.sql[token.from:token.to])
		if strings.HasPrefix(word, `"`) || (strings.HasPrefix(word, "[") && word != "[") {
			word = `""`
		}
		b.WriteString(strings.ReplaceAll(word, " ", "_") + " ")
	}
	return b.String()
}

// tokensAt returns the tokens in the bytes [bounds[0], bounds[1]) of the words.
func tokensAt(words string, bounds []int) tokens {
	return tokens{strings.Count(words[:bounds[0]], " "), strings.Count(words[:bounds[1]], " ")}
}

func (t *queryText) textOf(s tokens) string {
	if s.first == s.end {
		return ""
	}
	return t.sql[t.tokens[s.first].from:t.tokens[s.end-1].to]
}

// edit replaces some tokens with a text.
type edit struct {
	tokens
	text string
}

// with returns the text after some edits, which must not overlap.
func (t *queryText) with(edits []edit) string {
	text := t.sql
	for _, e := range slices.SortedFunc(slices.Values(edits), func(a, b edit) int { return b.first - a.first }) {
		text = text[:t.tokens[e.first].from] + e.text + text[t.tokens[e.end-1].to:]
	}
	return text
}

// inMonths returns the edits for a bucket of calendar months, or nil for another bucket.
func (t *queryText) inMonths(bucket length) (edits []edit) {
	for _, w := range t.widths {
		if bucket.months > 0 {
			edits = append(edits, edit{w.tokens, fmt.Sprintf(w.inMonths, bucket.months)})
		}
	}
	return edits
}

// periodIn returns expressions for the bounds and the middle of a row's period. table is empty, or a name with its dot.
//
// A bound finds the right bucket only if the rows had the edges of the buckets. The days of a pipeline in New York end five
// hours after those of a dashboard in UTC.
func (t *queryText) periodIn(table string) (start, middle, end string) {
	start, end = table+syntax.StartColumn, table+syntax.EndColumn
	if t.postgres {
		start, end = table+strconv.Quote(syntax.StartColumn), table+strconv.Quote(syntax.EndColumn)
	}
	return start, fmt.Sprintf("DATEADD(second, DATEDIFF(second, %[1]s, %[2]s) / 2, %[1]s)", start, end), end
}

// bucketsByMiddle returns the edits that make time_bucket round the middle of a row's period instead of a bound.
func (t *queryText) bucketsByMiddle() (edits []edit) {
	for _, argument := range t.times {
		var table string
		if argument.end-argument.first == 3 {
			table = t.textOf(tokens{argument.first, argument.end - 1})
		}

		start, middle, end := t.periodIn(table)
		text := fmt.Sprintf("CASE WHEN %[1]s = %[2]s OR %[1]s = %[3]s THEN %[4]s ELSE %[1]s END", t.textOf(argument), start, end, middle)
		edits = append(edits, edit{argument, text})
	}
	return edits
}

// windowsByMiddle returns the edit that puts a row into the window of its period's middle. It returns nil if that
// could change anything else, such as a condition on System.Timestamp().
func (t *queryText) windowsByMiddle() []edit {
	words := t.words()
	match := plainSource.FindStringSubmatchIndex(words)
	if match == nil || strings.Count(words, " from ") > 1 || strings.Contains(words[match[3]:match[1]], " timestamp ( ") {
		return nil
	}

	source := tokensAt(words, match[2:])
	_, middle, _ := t.periodIn("")
	return []edit{{source, t.textOf(source) + " TIMESTAMP BY COALESCE(" + middle + ", $time)"}}
}
