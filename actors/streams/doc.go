// Package streams runs the pipelines that are defined in the hub's settings.
//
// All pipelines that read the same topic share one core per partition, so each record is read
// only once. When a pipeline changes, the core switches to the new plan at a specific position,
// and the other pipelines continue. The journal records that position, so a replay switches at
// the same record.
//
// A pipeline that starts in the past, resumes or is edited is behind its cores for a while. Its
// course in the settings says which runs it has and which rows each run writes: see lanes.go in package pipelines.
//
// A pipeline that reads the windows of another pipeline follows that writer's progress: see chains.go.
//
// A pipeline that cannot run is listed with the reason, and does not affect other pipelines.
// Running pipelines keep their open windows while the log is unreachable or a topic is missing.
//
// # Packages
//
// A [Runner] runs pipelines, and answers what only a running core knows, such as its status or the state of
// its actors. The other jobs have their own packages. Each of the following imports only those before it:
//
//   - reach computes how far queries reach in time, and metrics publishes statistics.
//   - catalog knows the stored definitions, their plans and their topics.
//   - growth plans for a source that has gained partitions.
//   - This package runs the cores.
//   - inspect makes dry runs and explanations, and handover lets a changed query take over.
//   - change judges and stores what users apply.
package streams
