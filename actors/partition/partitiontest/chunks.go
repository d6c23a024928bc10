package partitiontest

// SmallChunks is a chunk pool for tests that commit after every few outputs and keep the effects.
// Without a pool, each commit would allocate a chunk of the full size. Small chunks grow as needed.
type SmallChunks struct{}

// Get returns a new chunk.
func (SmallChunks) Get() []byte { return make([]byte, 0, 1<<10) }

// Put drops the chunk.
func (SmallChunks) Put([]byte) {}
