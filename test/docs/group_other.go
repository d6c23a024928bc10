//go:build !unix

package main

import "os/exec"

// Without process groups, only the shell itself can be ended.

func ownGroup(*exec.Cmd) {}

func signalGroup(cmd *exec.Cmd, _ bool) error { return cmd.Process.Kill() }
