package soak

import "os"

// On reports whether the environment asks for long runs, with SOAK=1.
func On() bool { return os.Getenv("SOAK") == "1" }
