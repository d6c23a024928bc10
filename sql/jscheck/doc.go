// Package jscheck looks for a mistake in JavaScript code that the engine cannot notice cheaply: a function
// that keeps state in a global variable, although each call starts with fresh globals.
//
// The package reads tokens and does not parse the code. Its findings are only warnings, so it prefers
// missing a change to reporting correct code.
package jscheck
