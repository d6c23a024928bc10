package api

// Each response of the admin API announces its level, by which a command refuses a node that is too old.
// Release 0.N has the level N.
const (
	headerLevel = "x-gemello-api-level"
	apiLevel    = "8"
)
