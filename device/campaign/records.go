package campaign

// Kinds of device-log records. The header device.HeaderAction says what a record does.
const (
	// KindCampaign changes a campaign. Its key is Key(id), and its body is a Campaign for
	// ActionCreate and ActionSalvage, and a Change otherwise.
	KindCampaign = "campaign"
	// KindPart concerns all devices of a campaign in one partition, which the key selects. Its
	// body is an Order.
	KindPart = "campaignpart"
	// KindAnswer is a device's feedback through DDI. Its key is the device ID, its body is an
	// Answer, and it has neither an action nor HeaderCampaign.
	KindAnswer = "updateanswer"
)

// HeaderCampaign is the header with the campaign's ID.
const HeaderCampaign = "campaign"

// Key returns the key of a campaign's records. No device ID contains a slash.
func Key(id string) string { return "/campaigns/" + id }

// Actions of KindCampaign records that operators request.
const (
	ActionCreate = "create"
	ActionPause  = "pause"
	ActionResume = "resume" // call CheckResume first
	ActionNext   = "next"   // call CheckNext first
	ActionCancel = "cancel"
)

// Actions of KindCampaign records that the runner appends.
const (
	ActionStart    = "start"    // the devices are picked, and the first stage begins
	ActionAdvance  = "advance"  // the next stage begins
	ActionHalt     = "halt"     // with Change.Cause and Change.Reason
	ActionComplete = "complete" // the last stage is over
	ActionOvertake = "overtake" // raise the revision above Change.Above
	ActionSettle   = "settle"   // the campaign has ended, and no row is open
	ActionForget   = "forget"   // delete the campaign, after its parts
	ActionSalvage  = "salvage"  // store a cancelled campaign for parts that have lost theirs
)

// Actions of KindPart records. Each record handles one page of rows at most.
const (
	PartPick   = "pick"   // add rows for the next page of devices
	PartSync   = "sync"   // adopt the campaign's revision; withdraw, cancel and time out rows
	PartOffer  = "offer"  // make offers, up to the partition's quota and Order.Limit
	PartForget = "forget" // delete rows, and at last the part
)

// Change is the body of a KindCampaign record other than ActionCreate and ActionSalvage.
type Change struct {
	// Revision is the revision that the change was decided on. The change is refused with
	// ErrStale if the campaign has another revision. With 0, the change is unconditional.
	Revision  int64    `json:"revision,omitempty"`
	Totals    []int64  `json:"totals,omitempty"`    // ActionStart
	Above     int64    `json:"above,omitempty"`     // ActionOvertake
	Cause     Cause    `json:"cause,omitempty"`     // ActionHalt
	Reason    string   `json:"reason,omitempty"`    // ActionHalt and ActionComplete
	HaltAbove *float64 `json:"haltAbove,omitempty"` // ActionResume; nil keeps the limit
}

// Order is the body of a KindPart record.
type Order struct {
	// Campaign is the campaign as the sender last read it. PartForget does not need it.
	Campaign *Campaign `json:"campaign,omitempty"`
	// Limit bounds the rows that PartOffer handles. With 0, it handles a full page.
	Limit int `json:"limit,omitempty"`
}
