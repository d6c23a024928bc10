package sql

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

var shapePaths = []string{"a", "b.c", "b.a", "temperature", "aNameOfTwentyLetters", "Twice", "twice"}

// scanned describes all that a scan of a payload gives.
func scanned(s *Scanner, payload []byte) string {
	err := s.Scan(payload, &Envelope{})
	bigints, overflows := s.TakeCounts()
	text := fmt.Sprint(err, bigints, overflows, show(s.Env(0), len(shapePaths)))
	for i := range shapePaths {
		if v := s.Env(0).column(i); v.Kind() == windows.Float {
			text += fmt.Sprintf(" %d:%x", i, math.Float64bits(v.Float()))
		}
	}
	return text
}

// checkShape compares a scanner that has seen other payloads with one that has seen none.
func checkShape(t *testing.T, used *Scanner, payload []byte) {
	t.Helper()
	want := scanned(scannerOf(shapePaths...), payload)
	for range 2 { // the second time, the scanner expects every member
		if got := scanned(used, payload); got != want {
			t.Fatalf("%q gives %s, but to a new scanner %s", payload, got, want)
		}
	}
}

func randomDigits(rng *rand.Rand, most int) string {
	digits := make([]byte, 1+rng.IntN(most))
	for i := range digits {
		digits[i] = byte('0' + rng.IntN(10))
	}
	return string(digits)
}

func randomObject(rng *rand.Rand, depth int) string {
	pick := func(of ...string) string { return of[rng.IntN(len(of))] }
	var members []string
	for range rng.IntN(6) {
		value := pick("", "-") + randomDigits(rng, 20)
		switch kind := rng.IntN(8); {
		case kind < 2:
			value = pick("", "-") + randomDigits(rng, 10) + "." + randomDigits(rng, 12) + pick("", "", "", "e2", "E-400")
		case kind < 4:
			value = `"` + strings.Repeat("x", rng.IntN(70)) + pick("", "", `\n`, "é") + `"`
		case kind == 4:
			value = pick("true", "null", "[1,2]", "0", "-0", "-0.0")
		case kind == 5 && depth < 2:
			value = randomObject(rng, depth+1)
		}
		name := pick("a", "A", "b", "c", "x", "temperature", "aNameOfTwentyLetters", "aNameOfTwentyLetterz", "twice", strings.Repeat("long", 9), "n"+randomDigits(rng, 3))
		members = append(members, `"`+name+pick(`":`, `":`, `": `)+value)
	}
	return "{" + strings.Join(members, pick(",", ",", ", ")) + pick("}", "}", " }")
}

func TestEarlierPayloadsDoNotChangeAScan(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	used := scannerOf(shapePaths...)
	for i := range 1500 {
		if i%100 == 0 {
			used = scannerOf(shapePaths...) // one whose shapes have room
		}
		payload := []byte(randomObject(rng, 0))
		checkShape(t, used, payload)
		at := rng.IntN(len(payload))
		checkShape(t, used, payload[:at])
		payload[at] = "\x00 \"\\,:.-0e{}\xff"[rng.IntN(13)]
		checkShape(t, used, payload)
	}
}

func TestPayloadsAroundTheSizeOfThePaddedCopy(t *testing.T) {
	used := scannerOf(shapePaths...)
	for size := maxPadded - 40; size < maxPadded+10; size++ {
		const begin, end = `{"x":"`, `","a":"text","temperature":21.5}`
		payload := []byte(begin + strings.Repeat("x", size-len(begin)-len(end)) + end)
		for cut := range 24 {
			checkShape(t, used, payload[:size-cut])
		}
	}
}

func TestAShapeIsBoundedAndFollowsChangedPayloads(t *testing.T) {
	s := scannerOf(shapePaths...)
	for i := range 2 * maxHeads {
		scanned(s, fmt.Appendf(nil, `{"n%d":1}`, i))
	}
	if n := len(s.root.shape.known); n != maxHeads {
		t.Errorf("the shape has %d heads", n)
	}
	payload := []byte(`{"a":1}`)
	for range forgetAfter {
		if err := s.Scan(payload, &Envelope{}); err != nil {
			t.Fatal(err)
		}
	}
	if s.root.shape.start.expected(payload) == nil {
		t.Error("the shape has not learned the new payload")
	}
}

func FuzzScanAfterAnotherPayload(f *testing.F) {
	f.Add([]byte(benchPayload), []byte(`{"deviceId":"d","ts":1,"temperature":-0.5e1}`))
	f.Add([]byte(`{"a":1,"b":{"c":"x"},"a":2}`), []byte(`{"a":01,"b":{"c":"x\n"}}`))
	f.Fuzz(func(t *testing.T, earlier, payload []byte) {
		used := scannerOf(shapePaths...)
		scanned(used, earlier)
		checkShape(t, used, payload)
	})
}

func TestLongFractionsAreRoundedToTheNearestFloat(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 2))
	// These lie halfway between two floats, or just beside that.
	texts := []string{"9007199254740993.0", "9007199254740995.0", "9007199254740993.001", "4503599627370496.5", "4503599627370497.5", "0.9999999999999999999"}
	for range 20000 {
		digits := strconv.FormatUint(1<<53+rng.Uint64()>>(1+rng.IntN(11)), 10)
		point := 1 + rng.IntN(len(digits)-1)
		texts = append(texts, digits[:point]+"."+digits[point:])
	}
	s := scannerOf("a")
	for _, text := range texts {
		want, _ := strconv.ParseFloat(text, 64)
		err := s.Scan([]byte(`{"a":`+text+`}`), &Envelope{})
		if v := s.Env(0).column(0); err != nil || v.Float() != want {
			t.Fatalf("%s is %v, %v; want %v", text, v.Float(), err, want)
		}
	}
}

func TestTheShapeOfUnneededObjectsChangesNoScan(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 1))
	without := scannerOf(shapePaths...)
	for i := range maxHeads { // a full shape is not used
		scanned(without, fmt.Appendf(nil, `{"x":{"n%d":1}}`, i))
	}
	for range 1000 {
		with, payload := scannerOf(shapePaths...), []byte(`{"x":`+randomObject(rng, 0)+`,"a":1}`)
		for range 3 {
			if got, want := scanned(with, payload), scanned(without, payload); got != want {
				t.Fatalf("%q gives %s, but without the shape %s", payload, got, want)
			}
			payload[rng.IntN(len(payload))] = "\x00 \"\\,:.-0e{}\xff"[rng.IntN(13)]
		}
	}
}
