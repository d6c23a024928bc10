package router

// Process returns [Options.Process], which the stored sessions of this Router's clients have as their process.
func (r *Router) Process() string { return r.o.Process }
