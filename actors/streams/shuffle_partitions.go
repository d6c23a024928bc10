package streams

import (
	"slices"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
)

// Every source partition sends its watermarks to every shuffle partition of a pipeline. If a pipeline
// used the whole shuffle topic, that traffic would grow with the square of the hub's partitions. So a
// pipeline uses only the first few partitions, and stores their number in its definition.
//
// # Invariants
//
//   - The number is part of the IDs of a run, so a group never moves within a run. Changing the number is
//     an edit (see package handover).
//   - A core of the shuffle topic has only the runs that use its partition. Any other run would wait for
//     watermarks forever. A partition that no run uses has no core.
//   - A definition without a number uses all partitions.
//
// Why not create the topic with fewer partitions: existing hubs have the topic already, and a large
// join must be able to use every node.

// dividePlan gives the plan of a shuffle topic a plan for each partition that a run uses.
func (rn *Runner) dividePlan(whole *sourcePlan) {
	part := new(*whole)
	for p := int32(0); ; p++ {
		unused := func(d pipelines.Definition) bool { return p >= d.ShuffleWidth(rn.Group.Partitions) }
		if slices.ContainsFunc(part.pipelines, unused) {
			part = new(*part)
			part.pipelines = slices.DeleteFunc(slices.Clone(part.pipelines), unused)
			part.references = rn.newestReferences(part.pipelines)
		}
		if whole.byPartition = append(whole.byPartition, part); len(part.pipelines) == 0 {
			return
		}
	}
}

// planOf returns the plan for the core of one partition.
func (s *source) planOf(p int32) *sourcePlan {
	plan := s.plan.Load()
	if n := len(plan.byPartition); n > 0 {
		return plan.byPartition[min(int(p), n-1)]
	}
	return plan
}

// partitionsOf returns on how many of the source's partitions the newest run of a pipeline runs.
func (s *source) partitionsOf(name string) int32 {
	plan, n := s.plan.Load(), int32(len(s.hosts()))
	if plan.byPartition != nil {
		for i := len(plan.pipelines) - 1; i >= 0; i-- {
			if d := &plan.pipelines[i]; d.Name == name {
				return d.ShuffleWidth(n)
			}
		}
	}
	return n
}

// fitHosts gives a source one host for each partition that a plan uses. The caller must store the plan,
// and then start the added hosts and retire the removed hosts.
func (rn *Runner) fitHosts(s *source, plan *sourcePlan) (added, removed []*host.Host) {
	old, n := s.hosts(), int(s.partitions)
	if plan.byPartition != nil {
		n = min(n, len(plan.byPartition)-1)
	}
	for p := len(old); p < n; p++ {
		o := rn.pipelinesHost(s, int32(p), s.partitions)
		o.Shift = s.shift
		added = append(added, host.New(rn.Group, o))
	}
	kept := min(n, len(old))
	s.hostList.Store(new(slices.Concat(old[:kept], added)))
	return added, old[kept:]
}
