// Package witness keeps the facts about a source that its topic no longer shows, so that a repair knows
// what the source has lost.
//
// The log does not say how old its deleted records were. The oldest remaining record is a close bound in a
// busy partition. A quiet partition may be empty, though, and then looks the same whether its records expired
// long ago or were deleted a second ago. A topic that was created again even looks as if it had lost nothing.
// So each node watches the sources of the pipelines with a [Watcher], and stores [Facts] in the settings.
package witness
