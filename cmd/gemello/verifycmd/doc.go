// Package verifycmd has the command verify. It selects a fault test of package verify by its flags,
// runs the test and prints the verdict.
package verifycmd
