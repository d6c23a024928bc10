// Package soak tells randomized tests how much to try. They try a few seeds in make test and
// make test-all, and all of their seeds in make soak.
package soak
