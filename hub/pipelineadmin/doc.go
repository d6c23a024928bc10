// Package pipelineadmin connects the admin API to the stream processor of a node.
//
// [Pipelines], [References] and [ActorStates] implement the admin API's interfaces with the same names.
// They convert between the types of the actors and the JSON documents of the API. They keep no state,
// and the API checks a user's rights before it calls them.
package pipelineadmin
