// Package pipelinefile describes a pipeline as a resource: its YAML file, the files beside it, and the topics and
// fields that it reads and provides. The hub and the commands for folders share it. Package config reads the YAML.
package pipelinefile
