package sql

import (
	"maps"
	"regexp"
	"strings"

	"github.com/gemello/gemello/sql/jscheck"
	"github.com/gemello/gemello/sql/syntax"
)

// plainRegExp matches the uses of the name RegExp that cannot reach RegExp.$1 and its like.
var plainRegExp = regexp.MustCompile(`RegExp\s*(\(|\.prototype)|instanceof\s+RegExp|\wRegExp|RegExp\w`)

var (
	base64Name   = regexp.MustCompile(`\b(atob|btoa)\b`)
	bufferName   = regexp.MustCompile(`\bBuffer\b`)
	exportsName  = regexp.MustCompile(`\bexports\s*[.=\[]`)
	moduleTest   = regexp.MustCompile(`\btypeof[\s(]+(module|exports)\b`)
	intlName     = regexp.MustCompile(`\b(Intl\b|toLocale(Date|Time)?String\b\s*([^(\s]|\(\s*[^)\s]))`)
	mainFunction = regexp.MustCompile(`(?m)^function\s+main\s*\(`)
)

// These suffixes of a function's hash stand for the fields of UserFunction that depend on its code.
const withRegExpStatics, withBase64, withCodec, withNode, withIntl = "+regexp", "+base64", "+codec", "+node", "+intl"

// UsesNode reports whether JavaScript code expects globals of Node.js that the engine can provide.
func UsesNode(code string) bool { return bufferName.MatchString(code) || needsModule(code) }

// UsesIntl reports whether JavaScript code may ask for a time zone or a locale.
func UsesIntl(code string) bool { return intlName.MatchString(code) }

// warnAboutCode warns about code that runs, but probably not as its author expects.
func (c *compiler) warnAboutCode(at syntax.Pos, f *UserFunction) {
	name, line := jscheck.ChangedGlobal(f.Code)
	if name == "" {
		return
	}
	remedy := "to keep a value, write an actor"
	if f.Actor {
		remedy = "to keep a value, put it into self.state"
	}
	c.warnings = append(c.warnings, syntax.WarningAt(at, f.String()+" changes the global variable "+syntax.Clip(name)+" in line "+decimal(line)+
		" of its code, but each call starts with fresh globals; "+remedy))
}

// needsModule is false for code that tests for a module. A bundled library does so, and would
// otherwise export itself instead of defining its global name.
func needsModule(code string) bool {
	return exportsName.MatchString(code) && !moduleTest.MatchString(code)
}

// provideNode gives a function the globals of Node.js that its code expects.
func (f *UserFunction) provideNode() {
	f.Buffer, f.Module = bufferName.MatchString(f.Code), needsModule(f.Code)
}

// featuresOf returns the suffixes for the code of a function.
func featuresOf(code string) (suffixes string) {
	if regExpStatics(code) {
		suffixes += withRegExpStatics
	}
	if base64Name.MatchString(code) {
		suffixes += withBase64
	}
	if strings.Contains(code, "decodeUplink") && !mainFunction.MatchString(code) {
		suffixes += withCodec
	}
	if UsesNode(code) {
		suffixes += withNode
	}
	if UsesIntl(code) {
		suffixes += withIntl
	}
	return suffixes
}

// regExpStatics reports whether a function gets RegExp.$1 and the other properties of the last match.
func regExpStatics(code string) bool {
	return strings.Contains(code, "RegExp") && strings.Contains(plainRegExp.ReplaceAllString(code, ""), "RegExp")
}

// seedsByBranch reports whether the parts of a UNION get different random numbers. Each part can
// make a row of the same record, so the record alone does not tell the rows apart.
func (u *compilation) seedsByBranch() bool {
	for _, code := range u.o.Functions {
		if strings.Contains(code, "random") {
			return true
		}
	}
	return false
}

// branchesOf returns the branches of a query that reads inner, the given part of a step.
func (u *compilation) branchesOf(outer, inner *syntax.Select, part int) syntax.CallBranches {
	if part == 0 || len(u.o.Functions) == 0 {
		return inner.Branches
	}
	branches := syntax.CallBranches{}
	syntax.VisitQuery(outer, func(x syntax.Expr) bool {
		if f, ok := x.(*syntax.Call); ok && syntax.IsUserCall(f.Name) {
			branches[f.Pos] = part
		}
		return true
	})
	if len(branches) == 0 || !u.seedsByBranch() {
		return inner.Branches
	}
	maps.Copy(branches, inner.Branches)
	return branches
}
