// Package pipeline defines the settings of a pipeline, with their defaults and allowed values.
// The configuration file, the command line, the admin API and the pipelines core all use this
// package.
//
// A [Definition] holds a query, and the format and time policies of its input. Each setting has a
// key, which is its name both in the configuration file and as a flag. Every [Error] includes the
// key of the invalid setting.
//
// Checks that need the compiled query are done by the code that compiles the query.
package pipeline
