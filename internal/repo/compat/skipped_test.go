//go:build compat

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/deployed/trigger"
)

// receiver prints how a release's library and wrapper read each of its arguments.
const receiver = `package main

import (
	"fmt"
	"os"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/trigger"
)

func main() {
	for _, event := range os.Args[2:] {
		if os.Args[1] == "library" {
			tick, _ := events.Decode([]byte(event), time.Now())
			fmt.Println("forced", tick.Force)
		} else {
			e := trigger.Config{}.Classify([]byte(event))
			fmt.Println("forced", e.Tick.Force, e.Guarantee, e.Trigger)
		}
	}
}
`

// A release that takes the event as forced would send every message of the tick again. So would a
// wrapper that takes another lock, or none.
func TestReleasesDoNotForceRetryOfSkippedItems(t *testing.T) {
	at := time.Date(2025, 3, 4, 2, 0, 0, 0, time.UTC)
	retry := events.Tick{Time: at, Force: true, Since: at.Add(-time.Hour), Rerun: itemloop.RetryPrefix + "a"}
	withoutSince, resend := retry, retry
	withoutSince.Since, resend.Rerun = time.Time{}, itemloop.ResendPrefix+"a"
	inputs := map[string][]string{}
	for _, tick := range []events.Tick{retry, withoutSince, resend} {
		plain, err := events.Encode(tick, at)
		if err != nil {
			t.Fatal(err)
		}
		marked, err := trigger.Config{}.Payload(trigger.Source{ARN: "arn:aws:events:us-east-1:123456789012:rule/nightly"}, tick)
		if err != nil {
			t.Fatal(err)
		}
		decoded, _ := events.Decode(plain, at)
		if received := (trigger.Config{}).Classify(marked).Tick; !decoded.Force || decoded.Rerun != tick.Rerun || !received.Force || received.Rerun != tick.Rerun {
			t.Errorf("this version reads %+v as %+v and %+v", tick, decoded, received)
		}
		inputs["library"], inputs["wrapper"] = append(inputs["library"], string(plain)), append(inputs["wrapper"], string(marked))
	}
	for _, release := range []string{"416e3cc4", "6b16a115"} { // later releases support the retry
		dir := checkOut(t, release)
		if err := os.WriteFile(filepath.Join(dir, "cmd", "receiver.go"), []byte(receiver), 0o600); err != nil {
			t.Fatal(err)
		}
		compileIn(t, dir, "build", "-o", "receiver", "./cmd")
		for reader, want := range map[string]string{"library": "forced false", "wrapper": "forced false once per tick rule/nightly"} {
			got := strings.Split(string(output(t, dir, filepath.Join(dir, "receiver"), append([]string{reader}, inputs[reader]...)...)), "\n")
			// The resend shows that the receiver can report a forced tick.
			if got[0] != want || got[1] != want || (release == "6b16a115" && !strings.HasPrefix(got[2], "forced true")) {
				t.Errorf("the %s of %s reads %q as %q, want %q for both retries", reader, release, inputs[reader], got, want)
			}
		}
	}
}
