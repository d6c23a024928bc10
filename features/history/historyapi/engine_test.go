package historyapi

import "testing"

func TestQueriesShareOneEngine(t *testing.T) {
	var s sharedEngine
	first, second := s.acquire(), s.acquire()
	if s.release(); first != second || s.engine != first {
		t.Error("two running queries do not have the same open engine")
	}
	if s.release(); s.engine != nil {
		t.Error("the engine outlasts the last query")
	}
}
