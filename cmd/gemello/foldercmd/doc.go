// Package foldercmd has the commands export, check, diff and apply, which keep a hub as a folder of files.
package foldercmd
