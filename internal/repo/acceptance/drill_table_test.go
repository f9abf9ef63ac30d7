package acceptance

// This file follows the procedures that edit the lock table. The complete suite needs only Go, so each
// script of the manual has a model here. A drill that uses the AWS CLI runs the script, and compares the
// result with the model's.

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/repo/simulation"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

var tableDrills = []drillPlan{
	{name: "reset-between-ticks", kinds: adoptedKinds + stackKinds, steps: (*drill).resetBetweenTicks},
	{name: "raise-token", kinds: adoptedKinds, steps: (*drill).raiseLoweredTokens},
	{name: "raise-token-after-crash", kinds: adoptedKinds, mayPage: true, steps: func(d *drill) {
		d.crash()
		d.raiseLoweredTokens()
	}},
	{name: "restore", kinds: adoptedKinds + stackKinds, mayPage: true, keepsPause: true, steps: func(d *drill) { d.restore(d.items()) }},
	{name: "restore-held-lock", kinds: adoptedKinds, mayPage: true, steps: func(d *drill) {
		d.crash()
		d.restore(d.items())
	}},
	{name: "restore-empty", kinds: adoptedKinds + stackKinds, mayPage: true, keepsPause: true, steps: func(d *drill) { d.restore(nil) }},
}

func lockItem(s *simulation.Installation, lock string) lockkit.Item {
	return s.DB.Item("solotick", simulation.LockKey(lock))
}

func itemKey(item lockkit.Item) lockkit.Item { return lockkit.Item{"pk": item["pk"], "sk": item["sk"]} }

func (d *drill) items() (all []lockkit.Item) {
	pages := dynamodb.NewScanPaginator(d.DB.Client(), &dynamodb.ScanInput{TableName: new("solotick")})
	for pages.HasMorePages() {
		page, err := pages.NextPage(d.Context())
		d.Must(err)
		all = append(all, page.Items...)
	}
	return all
}

// crash kills the run of the next tick, and returns that tick while the dead run holds its lock.
func (d *drill) crash() time.Time {
	tick := d.NextDue(&d.f, time.Now())
	d.data.failAt(rowsOf(tick)[0], simulation.ErrKilled)
	d.Until(tick)
	d.data.fix()

	for _, item := range d.items() {
		if item["owner"] != nil {
			return tick
		}
	}
	d.Fatal("no lock is held after the crash")
	return tick
}

// resetSteps are the steps of "Reset a lock".
type resetSteps struct {
	save, find, overwrite string
	file                  string // the path of the copy
}

func readResetSteps(t *testing.T, lock string) resetSteps {
	t.Helper()
	r := resetSteps{file: filepath.Join(t.TempDir(), "copy.json")}
	names := placeholders{"TABLE": "solotick", "NAME": lock, "COPY": r.file, "JOB": "report"}

	s := readSection(t, "repairs.md", "Reset a lock")
	r.save = s.next("get-item", names)
	r.find = s.next("history", names)
	r.overwrite = s.next("put-item", names)
	return r
}

func (r resetSteps) overwriteWith(last string) string {
	return strings.Replace(r.overwrite, "LAST", last, 1)
}

// resetLock resets a lock that no run can acquire meanwhile.
func (d *drill) resetLock(lock string, last time.Time) {
	var text string
	if !last.IsZero() {
		text = utcText(last)
	}
	steps := readResetSteps(d.T, lock)

	saved := lockItem(d.Installation, lock)
	d.editTable(steps.save)
	d.wait()

	if last.After(time.Now()) {
		d.wantRejected(steps.overwriteWith(text), "future tick")
		return
	}
	d.editTable(steps.overwriteWith(text), resetItem(saved, last))
}

// resetBetweenTicks resets the lock of a job that keeps running. Each attempt has a tick before another step:
// the overwrite, the search for LAST, and the copy. Only the last attempt may write.
func (d *drill) resetBetweenTicks() {
	for _, tickBefore := range []string{"overwrite", "find", "save"} {
		begin := func(step string) {
			if step == tickBefore {
				d.Until(d.NextDue(&d.f, time.Now()).Add(time.Minute))
			}
		}
		steps := readResetSteps(d.T, d.lock())

		begin("save")
		saved := lockItem(d.Installation, d.lock())
		d.editTable(steps.save)

		begin("find")
		last := d.tickOf(d.data.lastDone())
		d.Want(exitOK, steps.find, utcText(last))

		begin("overwrite")
		overwrite := steps.overwriteWith(utcText(last))
		if reflect.DeepEqual(saved["rvn"], lockItem(d.Installation, d.lock())["rvn"]) {
			d.editTable(overwrite, resetItem(saved, last))
			return
		}
		d.wantRejected(overwrite, "ConditionalCheckFailed")
	}
	d.problem("no attempt has reset the lock")
}

// wantRejected runs a script that must fail with a message, if the drill uses the AWS CLI.
func (d *drill) wantRejected(script, message string) {
	if !d.usesAWSCLI {
		return
	}

	server := httptest.NewServer(d.DB)
	defer server.Close()
	if _, err := runAWSScript(d.T, server.URL, script); err == nil || !strings.Contains(err.Error(), message) {
		d.problem("got %v, want %s", err, message)
	}
}

// resetItem is the model of "Reset a lock".
func resetItem(saved lockkit.Item, last time.Time) lockkit.Item {
	token, _ := attribute.Integer(saved["fence"])
	item := itemKey(saved)
	item["_type"] = attribute.String("LOCK")
	item["fence"] = attribute.Number(max(token, time.Now().Unix()*1000) + 1)
	if saved["paused"] != nil {
		item["paused"] = saved["paused"]
	}
	if !last.IsZero() {
		item["tick"] = attribute.Number(last.UnixMilli())
	}
	return item
}

// locksWithToken returns a copy of each lock item, with another token.
func (d *drill) locksWithToken(token int64) (locks []lockkit.Item) {
	for _, item := range d.items() {
		if item["fence"] != nil {
			lock := maps.Clone(item)
			lock["fence"] = attribute.Number(token)
			locks = append(locks, lock)
		}
	}
	return locks
}

func raiseScript(t *testing.T) string {
	t.Helper()
	return readSection(t, "repairs.md", "Raise a fencing token").next("update-item", placeholders{"TABLE": "solotick"})
}

func (d *drill) raiseTokens() {
	d.editTable(raiseScript(d.T), d.locksWithToken(time.Now().Unix()*1000)...)
	d.wait()
}

func (d *drill) raiseLoweredTokens() {
	d.putItems(d.locksWithToken(1))
	d.raiseTokens()
	d.wantStatus(d.status(), d.data.lastDone(), false)
}

// restore lets the job run after a backup, and then restores that backup.
func (d *drill) restore(backup []lockkit.Item) {
	const lead = 11 * time.Minute // a tick is due during the restore
	d.passTick()
	d.Until(d.NextDue(&d.f, time.Now().Add(lead)).Add(-lead))

	d.Function("report").Crashes = true // like a reserved concurrency of 0
	d.wait()
	before := d.readStatus(readSection(d.T, "repairs.md", "Restore the table").next("status", nil))

	d.replaceTable(backup)
	d.raiseTokens()
	d.setLastTick(before.Done.Truncate(time.Minute))
	if before.Paused != nil && d.status().Paused == nil {
		d.do("pause report --reason earlier")
	}
	d.wantStatus(d.status(), d.data.lastDone(), d.wasPaused)

	d.Function("report").Crashes = false
	d.finishMove()
}

// replaceTable is the model of "Replace the table", because the simulation has no backups.
func (d *drill) replaceTable(backup []lockkit.Item) {
	for _, item := range d.items() {
		d.Must(d.DB.Delete("solotick", itemKey(item)))
	}
	end := d.DB.Inject(dynamotest.Fault{Kind: dynamotest.FaultError, Code: "ResourceNotFoundException", Count: -1})
	d.wait()

	end()
	d.putItems(backup)
	d.wait()
}

func (d *drill) putItems(items []lockkit.Item) {
	for _, item := range items {
		d.Must(d.DB.Put("solotick", item))
	}
}

// editTable runs a script that must write the items. Without the AWS CLI, it writes them itself.
func (d *drill) editTable(script string, items ...lockkit.Item) {
	d.Note("$ %s", script)
	if !d.usesAWSCLI {
		d.putItems(items)
		return
	}

	server := httptest.NewServer(d.DB) // virtual time stands still while the server is open
	defer server.Close()
	_, err := runAWSScript(d.T, server.URL, script)
	d.Must(err)

	for _, want := range items {
		if got := d.DB.Item("solotick", itemKey(want)); !reflect.DeepEqual(got, want) {
			d.Errorf("the script and its model differ for the item %s", attribute.Describe(want["pk"]))
		}
	}
}

// runAWSScript runs a script whose AWS CLI reaches only an emulator, and whose date is the test's.
func runAWSScript(t *testing.T, endpoint, script string) (string, error) {
	t.Helper()
	const setup = `aws() { command aws --endpoint-url "$ENDPOINT" "$@"; }; date() { command date -d "$NOW" "$@"; }` + "\n"
	cmd := exec.CommandContext(t.Context(), "sh", "-c", setup+script)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "ENDPOINT=" + endpoint, "NOW=" + utcText(time.Now()),
		"AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
	}

	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", script, err, out)
	}
	return string(out), nil
}
