//go:build runtimes

package runtimes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/lockkit/singleton"
)

func TestTokensExampleResumesAfterKillAndError(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		j.useProject()
		s := &services{pages: 50, users: 3, killAt: 41, statuses: map[string][]int{
			"user-7": {http.StatusUnprocessableEntity}, "user-100": {http.StatusServiceUnavailable},
		}}
		j.expect("tokens", append(j.startServices(s), "USER_POOL=eu_a"), singleton.Failed, singleton.Failed, singleton.Completed)
		j.checkMails(s, 149)
		if s.lists != 52 {
			j.Errorf("three runs listed 50 pages with %d requests, want 52", s.lists)
		}
	})
}

func TestTenantsExampleResumesAfterKill(t *testing.T) {
	t.Parallel()
	forEachClient(t, func(j *clientJob) {
		j.useProject()
		s := &services{pages: 2, users: 5, killAt: 17}
		j.expect("tenants", append(j.startServices(s), "USER_POOLS=eu_c,eu_a,eu_b"), singleton.Failed, singleton.Completed)
		j.checkMails(s, 30)
	})
}

// The function gets its settings as solotick suggests for a Serverless Framework or Terraform project.
func TestScanExampleFinishesSegmentsAfterKill(t *testing.T) {
	t.Parallel()
	var users []map[string]any
	for i := range 2000 { // most pages have no match
		users = append(users, map[string]any{"id": i, "optIn": i%200 == 0})
	}
	items, err := json.Marshal(map[string]any{"users": users})
	if err != nil {
		t.Fatal(err)
	}
	forEachClient(t, func(j *clientJob) {
		j.useProject()
		s := &services{killAt: 5}
		p := newSAMProject(j.T, map[string]string{
			"items.json":  string(items),
			"tables.yaml": "Resources:\n  Users: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: users, PrimaryKey: {Name: id, Type: Number}}}\n",
		})
		j.must(os.WriteFile(filepath.Join(j.project, "start"), fmt.Appendf(nil, `set -- %s "$@"; %s`, j.language.runtime, withPID), 0o600))
		line := shell.Line("solotick", "up", "--listen", "127.0.0.1:0", "--off", "all", "--keep-event", "--command", "scan=sh start scan.handler",
			"--schema", p.dir+"/tables.yaml", "--items", p.dir+"/items.json", "--env", j.startServices(s)[0],
			"--env", `SOLOTICK_SPEC={"finishWithin": "6h", "partitions": 4}`, "--env", "SOLOTICK_PARTITIONED=true",
			"--", "sh", "-c", "solotick run scan --tick now; until solotick history scan | grep -q completed; do sleep 0.3; done; solotick history scan --json")
		p.dir = j.project
		out, log := p.shell(line, true)
		if j.checkMails(s, 10); j.Failed() || !regexp.MustCompile(`"partitions": ?4`).MatchString(out) {
			j.Errorf("want 4 partitions in:\n%s%s", log, out)
		}
	})
}
