package logserver

func (s *server) Trouble() error { return s.log.Trouble() }

func (s *server) Damage() error { return s.log.Damage() }
