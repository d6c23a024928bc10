package windows

// An ObjectPool has the memory for objects that are needed only until the next row. A nil pool
// allocates each object.
type ObjectPool struct {
	objects [8]Object
	used    int
}

// maxPooledFields bounds the memory that one large object leaves allocated.
const maxPooledFields = 128

// New returns an empty object with room for n fields, which is valid until the next Reset.
func (p *ObjectPool) New(n int) *Object {
	if p == nil || p.used == len(p.objects) {
		return &Object{Fields: make([]Field, 0, n)}
	}
	o := &p.objects[p.used]
	p.used++
	if cap(o.Fields) < n {
		o.Fields = make([]Field, 0, n)
	}
	return o
}

// Reset takes back all objects. It clears their fields, which may refer to a large buffer.
func (p *ObjectPool) Reset() {
	for ; p != nil && p.used > 0; p.used-- {
		o := &p.objects[p.used-1]
		clear(o.Fields)
		o.Fields = o.Fields[:0]
		if cap(o.Fields) > maxPooledFields {
			o.Fields = nil
		}
	}
}
