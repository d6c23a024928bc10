// Package problems keeps the hub's one list of problems, which gemello problems, gemello status and the
// console's overview show.
//
// The hub stores no problem. Each request derives the list from the present state, so a problem ends when
// its cause does:
//
//  1. The feature reads the health of all nodes, and makes the admin calls that describe pipelines, alarm
//     rules, sinks and rejected clients. It also asks for unfit and stale values. It does all that with the
//     caller's rights, so a limited user learns nothing about other devices.
//  2. Package causes turns these facts into problems, and leaves out what only follows from another problem.
//  3. The stored dismissals mark the problems that have not become worse.
//
// A store of open problems would need every part of the hub to report an end as well as a beginning, also
// across restarts and moves. One missed end would leave a problem in the list for good.
//
// The commands are in cmd/gemello/nodecmd.
package problems
