package windows

// Rules is a version of the rules by which pipelines turn records into rows. A build that
// corrects a result, or writes state that earlier builds can't read, adds a version and keeps
// the earlier ones, for two reasons: input must replay by the rules under which it was first
// processed, and a stored pipeline keeps the meaning of its query over an upgrade.
//
// The numbers are on disk (docs/internals/formats/journal.md), and nodes announce theirs to each other.
type Rules uint32

// The versions of the rules.
const (
	// Rules1 are the rules of the builds up to f558cfa9.
	Rules1 Rules = 1
	// Rules2 corrects types and functions of the SQL, bounds the output of a record, and
	// gives each pipeline over producers' timestamps its own idle clock.
	Rules2 Rules = 2
	// Rules3 decompresses payloads, and lets pipelines read CSV and CBOR. They are the rules of 8f530b4f.
	Rules3 Rules = 3
	// Rules4 makes MIN and MAX return one of their inputs, and matches two spellings of one time
	// in a join. It is the first version that a pipeline's definition names, and that of b9b78e02.
	Rules4 Rules = 4
	// Rules5 keeps a fast clock from advancing a shared watermark, lets a pipeline follow the progress
	// of the pipeline that it reads, and prefers numbers to text in MIN, MAX and sorting.
	Rules5 Rules = 5
	// Rules6 adds repairs, keeps a chain from counting a corrected row again, and lets a chain follow
	// any System.Timestamp().
	Rules6 Rules = 6
	// Rules7 adds $tags, which was a member of the payload after the name of a source. It also lets INCREASE skip
	// glitches, and follows a meter from one tenant or tariff to the next.
	Rules7 Rules = 7

	// NewestRules is the newest version that this build knows.
	NewestRules = Rules7
)

// OrNewest returns r, or NewestRules if r is zero.
func (r Rules) OrNewest() Rules {
	if r == 0 {
		return NewestRules
	}
	return r
}
