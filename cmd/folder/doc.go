// Package folder keeps a hub's resources as a folder of files.
//
//   - [Export] writes the folder of a hub.
//   - [Load] reads and compiles a folder, and [Folder.CheckLinks] follows its graph. Neither needs a hub.
//   - [NewPlan] compares a folder with a hub, and [Plan.Apply] makes the changes.
//
// The package knows no kind of resource. Package kinds supplies a [Kind] for each.
package folder
