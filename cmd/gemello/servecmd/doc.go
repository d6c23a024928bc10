// Package servecmd has the commands that run a server: serve, edge run and log. The subcommands of log
// inspect and repair the files of a log that is not running.
package servecmd
