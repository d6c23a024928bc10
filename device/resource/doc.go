// Package resource describes what people define in a hub, such as types, pipelines and alarm rules, in one
// form. The hub and the command line share the package, and it does no I/O.
//
// Each kind has a function that turns its definition into a [Resource]: the text of its file, and what it
// reads and provides. Everything else works on that form alone:
//
//   - [Compare] lists the settings in which two versions differ.
//   - A [Graph] says who reads what, and what a change would break.
//   - A [Request] carries the conditions of an API call to the store, and its [Effect] back.
package resource
