package logserver

// Trouble says why the log takes no records at present, nil while it does.
func (s *Server) Trouble() error { return s.log.Trouble() }

// Damage returns the first damage of its files that the log has met, nil when there
// was none.
func (s *Server) Damage() error { return s.log.Damage() }
