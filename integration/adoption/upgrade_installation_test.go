//go:build adoption

package adoption

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/internal/repo/readme"
)

// installationSetup deploys a trial's jobs with SAM, as functions of an installation. Every tool also deploys
// its usual project, to show that a deployment takes the new layer.
type installationSetup struct {
	*trial
	first, latest installed
}

func (s *installationSetup) create() {
	s.Helper()
	s.first = s.install("--email", "oncall@example.com")
	s.latest = s.first
	s.deployProjects(s.released)

	s.daily = []string{"steady", "failing", "late", "missed"}
	s.topic = s.first.Topic
	s.table = "solotick"
	s.observer = s.arn("lambda", "function:solotick-observer")
	s.releasedMessages = []string{"failing is overdue", "late is overdue", "missed missed ticks"}
}

func (s *installationSetup) upgrade(p part) {
	s.Helper()
	if p == theFunctions {
		s.deployProjects(s.current)
		return
	}

	s.latest = s.installWithInterruptions()
	if s.latest.Policy != s.first.Policy || s.latest.Topic != s.first.Topic {
		s.Fatalf("got %+v, want the policy and topic of %+v", s.latest, s.first)
	}
}

// deployProjects deploys each tool's project between two deliveries of a tick, unless the project is new.
func (s *installationSetup) deployProjects(r release) {
	s.Helper()
	s.eachTool(r.name, func(a account, tool string) {
		function := "digest-" + tool
		runs := filepath.Join(a.TempDir(), "runs")
		tick := a.tick(function, runs)
		if r.name == s.current.name {
			a.invoke(function, tick, false)
		}

		a.deploySource(tool, s.project(r, tool))
		a.invoke(function, tick, false)
		if got := strings.Count(read(a.T, runs), "\n"); got != 1 {
			a.Errorf("%s ran its tick %d times, want once", function, got)
		}

		config, err := lambda.NewFromConfig(a.cfg).GetFunctionConfiguration(a.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: &function})
		a.check(err)
		if got := *config.Layers[0].Arn; got != s.latest.Layer {
			a.Errorf("%s has the layer %s, want %s", function, got, s.latest.Layer)
		}
	})
}

func (s *installationSetup) project(r release, tool string) string {
	s.Helper()
	source := read(s.T, "testdata", tool, projects[tool])
	if tool != "sam" {
		return source
	}

	source += s.source(r, "functions.yaml")
	if r.name == s.current.name {
		source = strings.ReplaceAll(source, `"{{resolve:ssm:/solotick/layer}}"`, "!Ref SolotickLayer")
		source += readme.Block(s, "../../docs/upgrading.md", "edit: layer parameter")
	}
	return source
}

func (s *installationSetup) deliver(job string, due time.Time, fails bool) {
	s.Helper()
	s.invoke(job, s.tickAt(job, "id", due), fails)
}

func (s *installationSetup) lock(job string) string {
	lock := s.arn("lambda", "function:"+job)
	if job == "failing" || job == "missed" { // a plain function has a lock for each trigger
		lock += "#" + s.rule(job)
	}
	return lock
}

// verify also rolls a function back to the released layer.
func (s *installationSetup) verify() {
	s.Helper()
	s.want(0, "scan")
	if s.latest.Layer == s.first.Layer { // the wrapper has not changed
		return
	}

	_, err := lambda.NewFromConfig(s.cfg).UpdateFunctionConfiguration(s.Context(), &lambda.UpdateFunctionConfigurationInput{
		FunctionName: new("missed"), Layers: []string{s.first.Layer},
	})
	s.check(err)
	s.deliver("missed", s.ticks[2], false)
	s.want(0, "scan missed", "old solotick layer")
}
