// Package emailtest is a mail server for tests, whose replies a test can change.
package emailtest
