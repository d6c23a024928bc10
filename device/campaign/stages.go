package campaign

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
)

// MaxStages is the largest number of stages in a campaign.
const MaxStages = 20

// wholeShare is 100% as a Stage.Share.
const wholeShare = 100_000

// Stage says how many devices have had the offer by its end. Exactly one field is set.
type Stage struct {
	Count int64
	Share int64 // in thousandths of a percent
}

// String returns the stage as ParseStages reads it.
func (s Stage) String() string {
	if s.Share == 0 {
		return strconv.FormatInt(s.Count, 10)
	}
	return strconv.FormatFloat(float64(s.Share)/1000, 'f', -1, 64) + "%"
}

// Stages are the stages of a campaign. JSON has them as a string, such as "5,10%,100%".
type Stages []Stage

var stagePattern = regexp.MustCompile(`^(?:(\d{1,12})|(\d{1,3})(?:\.(\d{1,3}))?%)$`)

// ParseStages reads a list such as "5,10%,100%". Counts must grow among counts, shares must grow
// among shares, and nothing may follow 100%. The error wraps device.ErrArgument.
func ParseStages(text string) (Stages, error) {
	items := strings.SplitN(text, ",", MaxStages+1)
	if len(items) > MaxStages {
		return nil, fmt.Errorf("%w: a campaign can have at most %d stages", device.ErrArgument, MaxStages)
	}
	var stages Stages
	var largest Stage
	for _, item := range items {
		s := parseStage(strings.TrimSpace(item))
		switch {
		case s == Stage{} || s.Share > wholeShare:
			return nil, fmt.Errorf("%w: invalid stage %.32q; a rollout stage is a number of devices (1 or more), or a percentage above 0%% and up to 100%%, as in 5,10%%,100%%", device.ErrArgument, item)
		case largest.Share == wholeShare:
			return nil, fmt.Errorf("%w: the stages must grow during a campaign's rollout, but %s follows 100%%", device.ErrArgument, s)
		case s.Count > 0 && s.Count <= largest.Count:
			return nil, notGrowing(Stage{Count: largest.Count}, s)
		case s.Share > 0 && s.Share <= largest.Share:
			return nil, notGrowing(Stage{Share: largest.Share}, s)
		}
		largest = Stage{Count: max(largest.Count, s.Count), Share: max(largest.Share, s.Share)}
		stages = append(stages, s)
	}
	return stages, nil
}

// parseStage returns the zero value for invalid text.
func parseStage(text string) Stage {
	m := stagePattern.FindStringSubmatch(text)
	if m == nil {
		return Stage{}
	}
	if m[1] != "" {
		count, _ := strconv.ParseInt(m[1], 10, 64) // the pattern admits only numbers that fit
		return Stage{Count: count}
	}
	share, _ := strconv.ParseInt(m[2]+(m[3] + "000")[:3], 10, 64)
	return Stage{Share: share}
}

func notGrowing(earlier, later Stage) error {
	return fmt.Errorf("%w: the stages must grow during a campaign's rollout, but %s follows %s; each stage includes the devices of the earlier stages", device.ErrArgument, later, earlier)
}

// String returns the stages as ParseStages reads them.
func (s Stages) String() string {
	items := make([]string, len(s))
	for i := range s {
		items[i] = s[i].String()
	}
	return strings.Join(items, ",")
}

// MarshalText implements encoding.TextMarshaler.
func (s Stages) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. Empty text is no stages.
func (s *Stages) UnmarshalText(text []byte) (err error) {
	if *s = nil; len(text) > 0 {
		*s, err = ParseStages(string(text))
	}
	return err
}

// Sizes returns, for each stage, how many of total devices have had the offer by its end. Shares
// round up. A stage that adds no device has the same size as the stage before it.
func (s Stages) Sizes(total int64) []int64 {
	sizes := make([]int64, len(s))
	var size int64
	for i, stage := range s {
		size = min(total, max(size, stage.Count, (total*stage.Share+wholeShare-1)/wholeShare))
		sizes[i] = size
	}
	return sizes
}

// Apportion divides size devices among partitions that have totals devices each.
//
// It puts all devices in one order, in which the k-th of a partition's n devices has the rank
// (k + 1/2) / n, and takes the first size of them. A larger size therefore never gives a partition
// fewer devices. Rounding each partition's share by largest remainders could do that, and a later
// stage would have to take an offer back.
func Apportion(size int64, totals []int64) []int64 {
	quotas := make([]int64, len(totals))
	total := sum(totals)
	if size = min(size, total); size <= 0 {
		return quotas
	}
	// Start from a prefix of the order that is short by at most one device for each partition.
	if floor := size - int64(len(totals)); floor > 0 {
		for p, n := range totals {
			quotas[p] = (2*n*floor + total) / (2 * total)
		}
	}
	for given := sum(quotas); given < size; given++ {
		next := -1
		for p, n := range totals {
			if quotas[p] < n && (next < 0 || (2*quotas[p]+1)*totals[next] < (2*quotas[next]+1)*n) {
				next = p
			}
		}
		quotas[next]++
	}
	return quotas
}

func sum(numbers []int64) (total int64) {
	for _, n := range numbers {
		total += n
	}
	return total
}
