// Package pipelineapi is the part of the admin API for pipelines, their reference data and the state of
// their actors.
//
// [Routes] returns the routes, which call [Pipelines], [References] and [ActorStates]. Most other types
// are the JSON documents of requests and responses, which the commands use too.
//
// A user can apply, check or try a pipeline only if that user may read all of its inputs. Users who are
// limited to some devices can list only the fields of a source and the actors of their own devices.
package pipelineapi
