package udf

import (
	"bytes"
	"testing"
	"unsafe"

	qjs "modernc.org/libquickjs"
)

func TestACallReadsNothingThatItsSnapshotLeavesOut(t *testing.T) {
	e := newEngine(t)
	c := actorCall("const kept = Array.from({ length: 600 }, (_, n) => 'k'.repeat(n)).filter((_, n) => n % 7 === 0);" + handling(`
		const all = [];
		for (let n = 0; n < 600; n++) all.push('x'.repeat(n), new Uint8Array(n));
		s.clean = all.every((v) => /^[x0,]*$/.test(v.slice(-9))) && new Uint8Array(4000).every((b) => b === 0);
		s.kept = kept.splice(0).join('').replace(/[^k]/g, '').length;
		s.day = new Date().toDateString();`))
	for _, garbage := range []byte{0xff, 0x01, 0} {
		if got := effects(e, c); got != `{"clean":true,"kept":25585,"day":"Wed Mar 04 2026"}` {
			t.Fatal(got)
		}
		m := e.idle.take(0)
		copy(m.memory, bytes.Repeat([]byte{garbage}, smallMemory))
		e.idle.put(m, 0)
	}
}

func TestArenaBlockSizesAreThoseOfTheInterpreter(t *testing.T) {
	m, err := newMachine()
	if err != nil {
		t.Fatal(err)
	}
	defer m.close()
	m.start()
	const header = unsafe.Sizeof(qjs.TJSMallocBlockHeader{})
	for request := qjs.Tsize_t(8); request < qjs.MJS_MALLOC_MAX_SMALL_SIZE; request += 8 {
		p := qjs.Xjs_malloc_rt(m.tls, m.runtime, request)
		class := uintptr(at[qjs.TJSMallocBlockHeader](p - header).Fblock_size_idx)
		if want := uintptr(qjs.Xjs_malloc_usable_size_rt(m.tls, m.runtime, p)) + header; arenaBlockSize(class) != want {
			t.Errorf("class %d has %d bytes, not %d", class, want, arenaBlockSize(class))
		}
	}
}
