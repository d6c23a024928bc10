package analytic

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

const (
	// learningValues is how many earlier values a detector needs before it gives a score.
	learningValues = 10
	// recentValues is how many of the newest values a change point detector does not compare with.
	// They already have the new level, so they would hide the change before it is confirmed.
	recentValues = 10
)

// anomaly computes AnomalyDetection_SpikeAndDip and AnomalyDetection_ChangePoint.
func (s *Stage) anomaly(c *sql.AnalyticCall, t *track) windows.Value {
	q := &t.queues[0]
	s.expire(c, q)
	v, ok := s.number(c)
	if !ok {
		return verdict(false, windows.Value{})
	}
	x := v.Float()
	if v.Kind() == windows.Bigint {
		x = float64(v.Bigint())
	}
	s.numbers = s.numbers[:0]
	for e := range s.all(q) {
		if len(e.payload) == 8 {
			s.numbers = append(s.numbers, math.Float64frombits(binary.LittleEndian.Uint64(e.payload)))
		}
	}
	if q.len == c.Count {
		s.popFront(q)
	}
	s.payload = binary.LittleEndian.AppendUint64(s.payload[:0], math.Float64bits(x))
	s.push(q, s.payload)

	if int64(len(s.numbers)) < min(learningValues, c.Count) {
		t.martingales = nil
		return verdict(false, windows.Value{})
	}
	risk := (100 - c.Confidence) / 100
	if c.Kind == sql.AnalyticSpikeAndDip {
		p, above := tailProbability(s.numbers, x)
		return verdict(p < risk && (above && c.Spikes || !above && c.Dips), windows.FloatOf(p))
	}
	if t.martingales == nil {
		t.martingales = new(martingales)
	}
	t.martingales.enter(intervalEnd(s.row.Time, 0, c.Duration), c.Duration)
	score := t.martingales.bet(s.numbers, x, 1/risk)
	return verdict(score > 1/risk, windows.FloatOf(score))
}

func verdict(isAnomaly bool, score windows.Value) windows.Value {
	flag := int64(0)
	if isAnomaly {
		flag = 1
	}
	return windows.RecordOf(&windows.Object{Fields: []windows.Field{
		{Name: "IsAnomaly", Value: windows.BigintOf(flag)}, {Name: "Score", Value: score}}})
}

// tailProbability returns the two-sided p-value of x under a Gaussian kernel density estimate of the
// history, and whether x lies in the upper tail.
//
// The bandwidth follows Silverman's rule, but estimates the standard deviation from the mean
// absolute deviation, which a spike inflates less. A glitch such as 32767 would still hide all spikes
// until it left the history. So the deviation counts for no more than the distance
// between the quartiles, which ignores the extremes. For ordinary noise, that distance is the larger
// of the two. The history gets sorted.
func tailProbability(history []float64, x float64) (p float64, above bool) {
	// Each term is scaled down before it is added, so that sums of huge values cannot overflow.
	n := float64(len(history))
	var mean, deviation float64
	for _, v := range history {
		mean += v / 4 / n
	}
	for _, v := range history {
		deviation += math.Abs(v/4-mean) / n
	}
	slices.Sort(history)
	quarter := len(history) / 4
	deviation = min(deviation, history[len(history)-1-quarter]/4-history[quarter]/4)
	bandwidth := 1.06 * math.Sqrt(math.Pi/2) * math.Pow(n, -0.2) * deviation
	var upper, lower float64
	for _, v := range history {
		distance, tail := x/4-v/4, 0.5
		if distance != 0 {
			tail = math.Erfc(math.Abs(distance)/bandwidth/math.Sqrt2) / 2
		}
		if distance > 0 {
			upper, lower = upper+tail, lower+(1-tail)
		} else {
			upper, lower = upper+(1-tail), lower+tail
		}
	}
	return min(1, 2*min(upper, lower)/n), upper < lower
}

// martingales detect a change of level.
//
// While nothing changes, the rank of a value among the earlier ones (its conformal p-value) is
// uniform, so a power martingale, which multiplies its capital by 1/(2*sqrt(p)) with each value,
// cannot be expected to grow. After a change, it grows exponentially.
//
//   - A single martingale would lose so much in quiet times that it reacted late. So a new one starts
//     with each value, and the score is their sum divided by the number of values in the history.
//   - One such sum bets on a rise, and another on a fall.
//   - The sums restart after an anomaly. Without one, they would depend on all rows since the start
//     of the pipeline. So time is cut into periods of one duration, and each period starts a new
//     generation of sums. A generation gives the scores during its second period, and then ends.
type martingales struct {
	period         windows.Tick // the last instant of the current period
	current, young generation
}

type generation struct{ rise, fall float64 }

// enter moves to the period with the given end.
func (m *martingales) enter(period, duration windows.Tick) {
	switch m.period {
	case period:
	case period - duration:
		m.current, m.young = m.young, generation{}
	default:
		m.current, m.young = generation{}, generation{}
	}
	m.period = period
}

// bet takes the next value and returns its score.
func (m *martingales) bet(history []float64, x, threshold float64) float64 {
	reference := history[:len(history)-min(recentValues, len(history)/2)]
	rank := 0.5 // Equal values, including x itself, count half.
	for _, v := range reference {
		if v < x {
			rank++
		} else if v == x {
			rank += 0.5
		}
	}
	p := rank / float64(len(reference)+1)
	m.young.bet(p, len(history), threshold)
	return m.current.bet(p, len(history), threshold)
}

func (g *generation) bet(p float64, values int, threshold float64) float64 {
	const most = 1e300 // At a confidence of 100, nothing else keeps the sums finite.
	g.rise = min(most, (g.rise+1)/(2*math.Sqrt(1-p)))
	g.fall = min(most, (g.fall+1)/(2*math.Sqrt(p)))
	score := (g.rise + g.fall) / float64(2*values)
	if score > threshold {
		*g = generation{}
	}
	return score
}
