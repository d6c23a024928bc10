package codec

// compound reads values that hold others.
func (r *Reader) compound(code byte) any {
	if r.depth++; r.depth > maxDepth {
		r.fail("values are nested deeper than %d levels", maxDepth)
		return nil
	}
	defer func() { r.depth-- }()
	switch code {
	case codeDescribed:
		descriptor := r.Value()
		return &Described{descriptor, r.Value()}
	case codeList0:
		return []any{}
	case codeList8, codeList32:
		return r.list(code)
	case codeMap8, codeMap32:
		return r.pairs(code)
	case codeArray8, codeArray32:
		return r.array(code)
	}
	r.fail("unknown AMQP type code 0x%02x", code)
	return nil
}

// enter narrows the reader to what a list, map or array holds; small is the code of its type with a
// length of one byte. The bytes behind it stay in the capacity of r.b, where leave finds them. A
// second reader for the inside would be an allocation for each frame and each section.
func (r *Reader) enter(code, small byte) (count, behind int) {
	width := 4
	if code == small {
		width = 1
	}
	size := r.length(width)
	r.b, behind = r.b[:size], len(r.b)-size
	n := r.uint(width)
	// Each value takes a byte or more, but for those of an array that have but one value.
	if n > uint64(len(r.b)) && (small != codeArray8 || n > maxValues) {
		r.fail("a list, map or array declares %d values but has only %d bytes", n, len(r.b))
		return 0, 0
	}
	return int(n), behind
}

// leave skips the rest of what was entered.
func (r *Reader) leave(behind int) {
	if r.err == nil {
		r.b = r.b[len(r.b) : len(r.b)+behind]
	}
}

func (r *Reader) list(code byte) []any {
	count, behind := r.enter(code, codeList8)
	all := make([]any, 0, count)
	for len(all) < count && r.err == nil {
		all = append(all, r.Value())
	}
	r.leave(behind)
	return all
}

func (r *Reader) pairs(code byte) Map {
	count, behind := r.enter(code, codeMap8)
	if count%2 != 0 {
		r.fail("a map has a key without a value")
		return nil
	}
	m := make(Map, 0, count/2)
	for len(m) < count/2 && r.err == nil {
		key := r.Value()
		m = append(m, Pair{key, r.Value()})
	}
	r.leave(behind)
	return m
}

func (r *Reader) array(code byte) Array {
	count, behind := r.enter(code, codeArray8)
	of := r.byte()
	var descriptor any
	more := 0 // values that each element stands for, beside its own
	if of == codeDescribed {
		before := r.read
		descriptor = r.Value()
		more = r.read - before + 1
		of = r.byte()
	}
	all := make(Array, 0, min(count, len(r.b)+1))
	for len(all) < count && r.err == nil {
		r.read += more
		v := r.valueOf(of)
		if descriptor != nil {
			v = &Described{descriptor, v}
		}
		all = append(all, v)
	}
	r.leave(behind)
	return all
}
