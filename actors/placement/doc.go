// Package placement decides which process of a hub should run the cores of a partition,
// and when it may take them.
//
// Nouns:
//
//   - A [Member] is a live process, as far as this one can tell.
//   - The owner of a partition is the process that wrote its newest committed checkpoint.
//     That is a fact of the log and the same for everybody.
//   - The home of a partition is the process that should own it ([Assign]), and its heirs
//     keep its copies. Both follow from the owners and from the names and weights of the
//     nodes ([Rank]).
//   - A [Report] tells through the log whom a process reaches. When not all reach each
//     other, one group goes on ([Winners]) and the other processes step aside.
//   - A legacy process is of a build that publishes no reports.
//   - A [Table] is what this process knows of all that. From it follow the steps that are
//     due ([Table.Steps]).
//
// Guarantees: a partition whose owner commits is left alone, unless the owner releases it;
// one without an owner is taken by somebody, whoever else is cut off. Two processes may
// try at the same time. That costs a moment and nothing else, since only one of them can
// commit: safety rests on fenced transactions alone.
//
// The package reads no clock: time is an argument, and counts from any moment on a clock
// that is never set.
package placement
