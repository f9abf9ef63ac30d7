//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/awsenv"
)

// The tests share one deployment but use separate jobs or ticks.
var (
	deployed  *deployment
	documents = newCache()
)

func TestMain(m *testing.M) {
	awsenv.ClearLocal()
	syscall.Umask(0o022) // the constructs reject executables that Lambda could not read

	code := 1
	if err := deploy(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
	} else if code = m.Run(); code != 0 {
		printRuns()
	}
	documents.server.Close()
	os.Exit(code)
}

// deploy synthesizes the stack for the local architecture and deploys it to the emulator.
func deploy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute) // the CDK may have to be compiled
	defer cancel()
	cfg, err := emulator()
	if err != nil {
		return err
	}
	const dir = "build/e2e"
	began := time.Now()
	synth := exec.CommandContext(ctx, "make", "-C", root, "synth", "ARCH="+runtime.GOARCH,
		"ARGS=-o "+dir+" -c cacheSource="+documents.server.URL+"/source -c cacheTarget="+documents.server.URL+"/target")
	if out, err := synth.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	fmt.Printf("synthesized %s in %.1fs\n", stackName, time.Since(began).Seconds())
	began = time.Now()
	if err := create(ctx, cfg, root+"/"+dir, stackName); err != nil {
		return err
	}
	fmt.Printf("created the stack in %.1fs with these jobs:\n", time.Since(began).Seconds())
	if deployed, err = find(ctx, cfg); err != nil {
		return err
	}
	for _, j := range deployed.manifest.Jobs {
		fmt.Printf("  %-15s %s\n", j.Spec.Name, strings.TrimSpace(j.Spec.Schedule+" "+j.Spec.TimeZone))
	}
	return nil
}

// printRuns prints the functions' lines from the emulator's log.
func printRuns() {
	log, err := os.ReadFile(os.Getenv("MINISTACK_LOG"))
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
	}
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, `"message":"run ended"`) || strings.Contains(line, "Traceback") {
			fmt.Print(line)
		}
	}
}
