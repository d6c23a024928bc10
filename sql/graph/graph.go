package graph

// Graph has one tree of stages for each output of a script.
type Graph struct {
	// Stages has each stage after its inputs. The stages of one input are adjacent.
	Stages []Stage `json:"stages"`
	// MissingPartitions counts the partitions that have not reported, whose rows and state are
	// therefore not in the figures.
	MissingPartitions int `json:"missingPartitions,omitempty"`
}

// Kind says what a stage does.
type Kind string

// The kinds of stages.
const (
	Source        Kind = "source"
	Select        Kind = "select"
	Window        Kind = "window"
	PartialWindow Kind = "partialWindow" // computes the partial results that a Window merges
	Join          Kind = "join"
	Analytic      Kind = "analytic"
	Pattern       Kind = "pattern"
	Actor         Kind = "actor"
	Union         Kind = "union"
	Shuffle       Kind = "shuffle"
	Output        Kind = "output"
)

// Stage is one step on the way from the records to the result rows.
type Stage struct {
	ID      int      `json:"id"` // its place in Graph.Stages, from 1
	Kind    Kind     `json:"kind"`
	Title   string   `json:"title"`
	Inputs  []int    `json:"inputs,omitempty"` // IDs; the left side of a join comes first
	Details []Detail `json:"details,omitempty"`
	Figures *Figures `json:"figures,omitempty"` // nil: no partition has reported on the stage

	Place Place `json:"-"`
}

// Detail is one fact about a stage, such as its filter or its keys.
type Detail struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// Place is how cores name a stage. One node of a query's tree can be several stages.
type Place struct {
	Query int // among the compiled queries of the script
	Node  int // in sql.Query.Nodes
	Role  Role
}

// Role tells apart the stages of one node. The numbers are sent between the nodes of a cluster.
type Role uint8

// The roles. A stage that Passes has no counters: it reports the rows that its input has produced.
const (
	Passes Role = iota
	Reads
	Computes
	SendsPartials
)

// Figures say what a stage has done on one partition, or on all of them.
type Figures struct {
	// RowsIn and RowsOut count from when the partition last started the pipeline.
	RowsIn  int64 `json:"rowsIn"`
	RowsOut int64 `json:"rowsOut"`
	// The rates are averages over about the last minute.
	RowsInPerSecond  float64 `json:"rowsInPerSecond"`
	RowsOutPerSecond float64 `json:"rowsOutPerSecond"`
	State            *State  `json:"state,omitempty"` // nil: the stage keeps none
}

// State is the size of what a stage keeps.
type State struct {
	Keys         int64 `json:"keys,omitempty"` // 0 where the stage does not count its keys
	MemoryBytes  int64 `json:"memoryBytes"`
	SpilledBytes int64 `json:"spilledBytes"`
}

// Measurement is the report of one partition on one stage.
type Measurement struct {
	Place   Place
	Figures Figures
}

// Add appends a stage, and returns its ID.
func (g *Graph) Add(s Stage) int {
	s.ID = len(g.Stages) + 1
	g.Stages = append(g.Stages, s)
	return s.ID
}

// Measure sets the figures of each stage to the sum of its measurements.
func (g *Graph) Measure(all []Measurement) {
	sums := map[Place]*Figures{}
	for i := range all {
		m := &all[i]
		if sums[m.Place] == nil {
			sums[m.Place] = &Figures{}
		}
		sums[m.Place].add(&m.Figures)
	}
	for i := range g.Stages {
		s := &g.Stages[i]
		if s.Place.Role != Passes {
			s.Figures = sums[s.Place]
		} else if in := g.Stages[s.Inputs[0]-1].Figures; in != nil {
			s.Figures = &Figures{RowsIn: in.RowsOut, RowsOut: in.RowsOut, RowsInPerSecond: in.RowsOutPerSecond, RowsOutPerSecond: in.RowsOutPerSecond}
		}
	}
}

func (f *Figures) add(more *Figures) {
	f.RowsIn += more.RowsIn
	f.RowsOut += more.RowsOut
	f.RowsInPerSecond += more.RowsInPerSecond
	f.RowsOutPerSecond += more.RowsOutPerSecond
	if more.State == nil {
		return
	}
	if f.State == nil {
		f.State = &State{}
	}
	f.State.Keys += more.State.Keys
	f.State.MemoryBytes += more.State.MemoryBytes
	f.State.SpilledBytes += more.State.SpilledBytes
}
