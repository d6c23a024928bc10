// Package causes turns facts about a hub into problems. Its functions are pure, and report each cause once:
// they leave out a fact that only follows from another one, and a fact that nobody can act on.
package causes
