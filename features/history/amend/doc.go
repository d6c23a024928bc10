// Package amend carries out the owner's corrections of the past: it voids and corrects readings, undoes that, and
// backdates tags. Then it makes repairs, latest values and the history's files follow. The comment on [Service] has
// the steps, and docs/internals/corrections.md has the design.
package amend
