package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// follows reports whether the script is compiled by a version of the rules or a newer one. If it
// is not, follows notes what that version would change, for [Query.NewerRules]. change is a clause
// for users, such as "MIN and MAX return a text unchanged". Call follows only where the script has
// a construct that the version changes.
func (u *compilation) follows(version windows.Rules, change string) bool {
	if u.o.Rules.OrNewest() >= version {
		return true
	}
	if !slices.Contains(u.newerRules, change) {
		u.newerRules = append(u.newerRules, change)
	}
	return false
}
