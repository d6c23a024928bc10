// Package shellword quotes the words of commands that gemello prints for people to paste into a shell.
package shellword
