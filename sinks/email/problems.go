package email

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// lossShownFor is how long the warning about a message that somebody has missed is shown.
	lossShownFor = 24 * time.Hour
	maxShown     = 5 // warnings about recipients
)

// problems holds what does not stop the sink, but keeps somebody from getting an alarm.
type problems struct {
	logger *slog.Logger
	now    func() time.Time

	mu         sync.Mutex
	recipients map[string]string // the warning for each recipient whose last reply was a refusal
	loss       string
	lossAt     time.Time
}

// noteRecipient sets the warning for a recipient, or removes it if warning is empty.
func (p *problems) noteRecipient(recipient, warning string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if warning == "" {
		delete(p.recipients, recipient)
		return
	}
	if p.recipients == nil {
		p.recipients = map[string]string{}
	}
	if p.recipients[recipient] == "" {
		p.logger.Warn("a recipient does not get the e-mails of a sink", "cause", warning)
	}
	p.recipients[recipient] = warning
}

// noteLoss records that a message has not arrived as it should.
func (p *problems) noteLoss(warning string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.loss, p.lossAt = warning, p.now()
	p.logger.Warn("a sink could not deliver an e-mail in full", "cause", warning)
}

func (p *problems) warnings() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := slices.Sorted(maps.Values(p.recipients))
	if more := len(all) - maxShown; more > 0 {
		all = append(all[:maxShown], fmt.Sprintf("the mail server does not accept %d more recipients", more))
	}
	if p.loss != "" && p.now().Sub(p.lossAt) < lossShownFor {
		all = append(all, fmt.Sprintf("at %s, %s", p.lossAt.UTC().Format(time.RFC3339), p.loss))
	}
	return all
}
