package readme

import (
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

const (
	electionGuide = "../../../docs/election.md"
	// localAddress is the address of the guide's local table.
	localAddress = "127.0.0.1:8000"
)

func TestElectionSample(t *testing.T) {
	slow.SkipIfShort(t)
	sweeper := Build(t, "../../..", readExample(t, "examples/election/sweeper/main.go"))

	t.Run("a signal hands over the lock", func(t *testing.T) {
		t.Parallel()
		address := startLocalTable(t)
		leader := start(t, sweeper, address)
		leader.await("swept")
		standby := start(t, sweeper, address)
		standby.await("waiting to become the leader")
		leader.await("(?s)swept.*swept")
		if strings.Contains(standby.log(), "swept") {
			t.Fatalf("both replicas lead:\n%s", standby.log())
		}
		leader.terminate()
		standby.await("(?s)became the leader.*swept")
		standby.terminate()
		if strings.Contains(standby.log(), "lock_taken_over") {
			t.Errorf("the leader did not release the lock:\n%s", standby.log())
		}
	})

	t.Run("a failed handler runs again", func(t *testing.T) {
		t.Parallel()
		db, address := serve(t)
		for table, sortKey := range map[string]string{"locks": "sk", "shop": ""} {
			if err := dynamotest.CreateTable(t.Context(), db.Client(), table, "pk", sortKey); err != nil {
				t.Fatal(err)
			}
		}
		db.Inject(dynamotest.Fault{Operation: "TransactWriteItems", Kind: dynamotest.FaultError, Code: "AccessDeniedException"})
		replica := start(t, sweeper, address)
		replica.await("(?s)handler failed.*AccessDeniedException.*swept")
		replica.terminate()
	})

	t.Run("a missing table ends the service", func(t *testing.T) {
		t.Parallel()
		_, address := serve(t)
		replica := start(t, sweeper, address)
		replica.await(`exiting.*election on`)
		if err := replica.cmd.Wait(); replica.cmd.ProcessState.ExitCode() != 1 {
			t.Errorf("the service ended with %v, want exit code 1", err)
		}
	})
}

// serve starts a DynamoDB without tables, and returns its address.
func serve(t *testing.T) (*dynamotest.DB, string) {
	t.Helper()
	db := dynamotest.New()
	server := httptest.NewServer(db)
	t.Cleanup(server.Close)
	return db, server.Listener.Addr().String()
}

// startLocalTable runs the guide's local table on a free port, and returns its address.
func startLocalTable(t *testing.T) string {
	t.Helper()
	const anyPort = "127.0.0.1:0"
	program := strings.Replace(readExample(t, "examples/election/localdb/main.go"), localAddress, anyPort, 1)
	table := start(t, Build(t, "../../..", program), anyPort)

	serving := regexp.MustCompile(`serving DynamoDB.* address=(\S+)\n`)
	table.await(serving.String())
	return serving.FindStringSubmatch(table.log())[1]
}

// process is a running sample program.
type process struct {
	t       *testing.T
	cmd     *exec.Cmd
	logFile string
}

// start runs a program with the guide's variables for a DynamoDB at the given address.
func start(t *testing.T, executable, address string) *process {
	t.Helper()
	p := &process{t: t, cmd: exec.CommandContext(t.Context(), executable), logFile: filepath.Join(t.TempDir(), "log")}
	exports := strings.NewReplacer("export ", "", localAddress, address).Replace(Block(t, electionGuide, "commands: local environment"))
	p.cmd.Env = append(strings.Fields(exports), "AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE="+os.DevNull)
	output, err := os.Create(p.logFile)
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	p.cmd.Stderr = output
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.cmd.Wait() }) // the test's context kills the process
	return p
}

func (p *process) log() string {
	p.t.Helper()
	text, err := os.ReadFile(p.logFile)
	if err != nil {
		p.t.Fatal(err)
	}
	return string(text)
}

// await waits until the process's log matches the pattern.
func (p *process) await(pattern string) {
	p.t.Helper()
	want := regexp.MustCompile(pattern)
	for deadline := time.Now().Add(time.Minute); !want.MatchString(p.log()); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			p.t.Fatalf("the log does not match %s:\n%s", pattern, p.log())
		}
	}
}

// terminate sends SIGTERM, and fails the test unless the process exits with 0.
func (p *process) terminate() {
	p.t.Helper()
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		p.t.Fatal(err)
	}
	if err := p.cmd.Wait(); err != nil {
		p.t.Errorf("after SIGTERM, the service ended with %v:\n%s", err, p.log())
	}
}
