// Package memory keeps a node within its memory budget.
//
// [Budget] divides the budget into [Shares] for the parts of the node, and starts a [Guard]. The
// guard holds back pipelines and new connections before the node exceeds the budget, and returns
// unused memory to the system after a burst. [Guard.DeviceLimit] says how many devices fit.
package memory
