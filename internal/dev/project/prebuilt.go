package project

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// prebuilt lists the <name>/bootstrap binaries in a directory.
func prebuilt(parent string) ([]program, error) {
	entries, err := os.ReadDir(parent)
	if err != nil {
		return nil, fmt.Errorf("invalid --functions %q: %w; the path must be a directory with NAME/bootstrap for each function, built for the local platform", parent, errors.Unwrap(err))
	}
	root, err := filepath.Abs(parent) // each program runs in its own directory
	if err != nil {
		return nil, err
	}
	var all []program
	for _, e := range entries {
		dir := filepath.Join(root, e.Name())
		bootstrap := filepath.Join(dir, "bootstrap")
		if info, err := os.Stat(bootstrap); err == nil && info.Mode().IsRegular() {
			all = append(all, program{name: bootstrap, dir: dir, built: bootstrap})
		}
	}
	if all == nil {
		return nil, fmt.Errorf("invalid --functions %q: no functions found; the directory must contain NAME/bootstrap for each function, built for the local platform", root)
	}
	return all, nil
}

// assumeJob handles a prebuilt binary that started but did not describe a job, for example
// because it does not call solotick.Start. It names the job after the binary's directory.
func (p *program) assumeJob(jobs map[string]schema.JobSettings) {
	if p.description != nil || !p.started {
		return
	}
	name := filepath.Base(p.dir)
	j, known := jobs[name]
	p.description = &describe.Program{Job: job.Spec{Name: name, Schedule: j.Schedule, TimeZone: j.TimeZone, Timeout: j.Timeout, MemoryMB: j.MemoryMB}}
	p.note = ""
	p.skipped = false
	if !known {
		p.note = fmt.Sprintf("%s does not call solotick.Start: running it as job %s without a schedule", p.name, name)
	}
}
