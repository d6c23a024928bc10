package partition

// Retract removes the outputs whose indexes lie in one of the half-open ranges. The other outputs
// keep their order, partitions and input times. Drop must not be called for them afterwards.
func (e *Effects) Retract(ranges [][2]int) {
	removed := make([]bool, len(e.outputs))
	for _, r := range ranges {
		for i := r[0]; i < r[1]; i++ {
			removed[i] = true
		}
	}
	moved := make([]int, len(e.outputs)+1) // the new index of each output, or of the next one that stays
	n := 0
	for i, o := range e.outputs {
		moved[i] = n
		if removed[i] {
			e.bytes -= int(o.tail - o.key)
			continue
		}
		e.outputs[n] = o
		n++
	}
	moved[len(e.outputs)] = n
	for i := range e.inputs {
		e.inputs[i].from = moved[min(e.inputs[i].from, len(e.outputs))]
	}
	e.outputs = e.outputs[:n]
}
