package query

import "github.com/gemello/gemello/internal/jsonscan"

// arrayContains asks whether one of an array's elements equals a primitive, as = has
// it. Elements that can't be compared are passed over.
func arrayContains(a []Value, fold bool) Value {
	if a[0].kind != Array || a[1].kind < Null || a[1].kind > String {
		return Value{}
	}
	s := a[0].raw
	for i := jsonscan.Space(s, 1); i < len(s) && s[i] != ']'; {
		end := skip(s, i)
		if end < 0 {
			return Value{}
		}
		v := OfJSON(s[i:end])
		if order, ok := compare(&v, &a[1], fold); ok && order == 0 {
			return OfBool(true)
		}
		if i = jsonscan.Space(s, end); i < len(s) && s[i] == ',' {
			i = jsonscan.Space(s, i+1)
		}
	}
	return OfBool(false)
}
