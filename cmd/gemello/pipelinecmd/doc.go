// Package pipelinecmd has the commands pipeline and schema-registry.
package pipelinecmd
