package canary

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/monitor/sample"
	"github.com/solotick/solotick/lockkit"
)

const (
	// Lambda's loop detection ends a chain after about 16 invocations. A chain of minLimit to maxLimit
	// invocations may have reached that limit, and a longer chain has passed it.
	minLimit = 14
	maxLimit = 16
	// maxLostEvents is how many of a tick's events can be lost. A run drops an event that takes too
	// long to send.
	maxLostEvents = 2
)

// longTick is the progress of one tick of the long sample. A chain is a series of invocations that
// events have connected. A check by the observer starts a new chain.
type longTick struct {
	began    time.Time
	pages    int
	repaired []int // the pages after which the canary requested a check, in ascending order
}

// mayRepair reports whether the canary can request a check after the current page. The first
// continuation does not count as a lost event, because IAM denies it until it has applied the tag.
// Without a limit, the checks would hide a broken bus.
func (t *longTick) mayRepair() bool {
	if slices.Contains(t.repaired, t.pages) {
		return true
	}
	lost := len(t.repaired)
	if slices.Contains(t.repaired, 1) {
		lost--
	}
	return lost < maxLostEvents
}

// longestChain returns the number of invocations in the tick's longest chain.
func (t *longTick) longestChain() int {
	longest := 0
	start := 0
	for _, end := range t.repaired {
		longest = max(longest, end-start)
		start = end
	}
	return max(longest, t.pages-start)
}

// brokeAtLimit reports whether one of the tick's chains ended early, near Lambda's limit.
func (t *longTick) brokeAtLimit() bool {
	start := 0
	for _, end := range append(slices.Clip(t.repaired), t.pages) {
		if end < sample.Pages && end-start >= minLimit && end-start <= maxLimit {
			return true
		}
		start = end
	}
	return false
}

// runLongTick sends the long sample a tick, and follows it in r.long. It leaves the tick to the events
// on the bus, and requests a check only after a page without a successor. In an installation, the
// observer's regular check does that.
func (r *run) runLongTick(ctx context.Context) error {
	r.long = longTick{began: time.Now()}
	if err := r.start(ctx, sample.Long); err != nil {
		return err
	}

	var checkErr error
	progressed := time.Now()
	checked := progressed
	for wait.For(ctx, pollInterval) {
		pages, invocations, err := r.written(ctx, sample.Long)
		if pages > r.long.pages {
			r.long.pages = pages
			progressed = time.Now()
			checked = time.Now()
		}

		stalled := time.Since(progressed) > stallTimeout
		switch {
		case pages == sample.Pages && invocations == sample.Pages:
			return nil
		case pages >= sample.Pages:
			return failf("%d pages were written in %d invocations", pages, invocations)
		case stalled && err != nil:
			return err
		case stalled:
			return r.explainStall(ctx, checkErr)
		case err == nil && time.Since(checked) > checkInterval && r.long.mayRepair():
			r.long.repaired = slices.Compact(append(r.long.repaired, pages))
			_, checkErr = r.requestCheck(ctx)
			checked = time.Now()
		}
	}

	return ctx.Err()
}

// explainStall returns the failure of a stalled tick. Its detail has the observer's alerts about the
// job, and the error of the last check.
func (r *run) explainStall(ctx context.Context, checkErr error) error {
	got := fmt.Sprintf("the tick stalled for %s after page %d of %d", stallTimeout, r.long.pages, sample.Pages)
	if !r.long.mayRepair() {
		return failf("%s; the observer can invoke the function, but did not receive or handle %d of its events", got, maxLostEvents+1)
	}
	for more := true; more; {
		more, _ = r.receive(ctx) // the alerts are optional
	}
	var details []string
	for _, a := range r.alerts {
		if a.Lock == r.idle(sample.Long).lock() {
			details = append(details, "the observer's alert says: "+a.Reason)
		}
	}
	if checkErr != nil {
		details = append(details, checkErr.Error())
	}
	return &failure{got: got + "; the observer's checks did not continue it", detail: strings.Join(details, "; ")}
}

func (r *run) checkContinuation(ctx context.Context) (string, error) {
	if !r.discovered {
		return "", needs("observer")
	}
	r.logf("Running a tick of %d invocations", sample.Pages)
	if err := r.runLongTick(ctx); err != nil {
		return "", err
	}
	return fmt.Sprintf("%d invocations each wrote one page, in %s", sample.Pages, time.Since(r.long.began).Round(time.Second)), nil
}

// checkLoopDetection needs one chain that passes Lambda's limit. A lost event also ends a chain, so
// the check blames Lambda only if two ticks break near the limit, or if the tick never continued.
func (r *run) checkLoopDetection(ctx context.Context) (string, error) {
	const passed = "the chain of invocations passed Lambda's limit of about 16"
	first := r.long
	switch {
	case r.Emulated:
		return "", needsAWS("the emulator has no loop detection")
	case first.longestChain() > maxLimit:
		return passed, nil
	case first.pages < sample.Pages && first.brokeAtLimit() && first.mayRepair():
		return "", failf("the tick stalled after %d invocations, near Lambda's limit", first.pages)
	case first.pages < sample.Pages:
		return "", needs("continuation")
	}
	r.logf("The chain of invocations was interrupted. Running another tick.")
	if err := r.resetLongSample(ctx); err != nil {
		return "", err
	}
	if err := r.runLongTick(ctx); err != nil {
		r.logf("loop-detection: %v", err) // the chains can still be evaluated
	}
	switch {
	case r.long.longestChain() > maxLimit:
		return passed, nil
	case first.brokeAtLimit() && r.long.brokeAtLimit():
		return "", failf("the chains of two ticks ended after %d and %d invocations, near Lambda's limit", first.longestChain(), r.long.longestChain())
	}
	return "", &skipped{reason: "the chains of two ticks were interrupted before they passed Lambda's limit", remedy: "Run the canary again."}
}

// resetLongSample prepares the long sample for another tick.
func (r *run) resetLongSample(ctx context.Context) error {
	// An event in the same minute would be a duplicate of the rule's last tick.
	if !wait.For(ctx, time.Until(r.long.began.Add(time.Minute))) {
		return ctx.Err()
	}
	_, err := r.db.DeleteItem(ctx, &dynamodb.DeleteItemInput{TableName: new(r.name(sample.Table)), Key: lockkit.Item{sample.Key: attribute.String(sample.Long)}})
	return err
}
