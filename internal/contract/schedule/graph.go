package schedule

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Graph holds the After dependencies of the jobs of one stack or installation. It visits each
// dependency once. It is not safe for concurrent use.
type Graph struct {
	// Spelling has the name to suggest for a job in an error, if that is not the job's Name.
	Spelling map[string]string

	nodes   map[string]*node
	adopted map[string]bool
	usable  []string // see [Graph.examples]
	waits   map[dueTick]wait
}

// node is a job and what is known about everything upstream of it.
type node struct {
	job.Spec

	times    Schedule // the zero Schedule is never due
	upstream []*node
	visited  bool
	depth    int   // the position on the path of the visit in progress, from 1; otherwise 0
	invalid  error // an upstream name is invalid, so the fields below are incomplete

	source  *node // the first job whose schedule gives this job its ticks
	several bool  // another job does too
	differs *node // such a job whose ticks differ from those of source

	longest time.Duration // the longest time between two ticks
	slack   time.Duration // an upper bound of a tick's wait until the upstream ticks are due
	late    time.Duration // the longest sum of FinishWithin on a path to this job, including the job
}

// NewGraph returns the graph of the jobs. A job with neither Schedule nor After has no ticks.
//
// The adopted argument names the jobs whose handlers keep their own events. Without FinishWithin,
// such a job neither covers a missed tick later nor records a gap, so no job may run after it.
func NewGraph(specs []job.Spec, adopted ...string) *Graph {
	g := &Graph{nodes: map[string]*node{}, adopted: map[string]bool{}, waits: map[dueTick]wait{}}
	for _, s := range specs {
		g.nodes[s.Name] = &node{Spec: s}
	}
	for _, name := range adopted {
		g.adopted[name] = true
	}
	for _, s := range specs {
		if s.After != "" {
			g.visit(g.nodes[s.Name], nil)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(g.nodes)) {
		if n := g.nodes[name]; n.invalid == nil && (n.Schedule != "" || n.After != "") {
			g.usable = append(g.usable, name)
		}
	}
	return g
}

// unknownError is the name of an upstream job that does not exist.
type unknownError string

func (e unknownError) Error() string {
	return fmt.Sprintf("unknown job %q: must be in the same stack or installation", string(e))
}

// examples continues an [unknownError] with some jobs that have ticks. The job with the error and
// the jobs after it are invalid, so no example forms a cycle.
func (g *Graph) examples() string {
	const maxLength = 200
	text := ""
	separator := ", such as "
	for _, name := range g.usable {
		name = cmp.Or(g.Spelling[name], name)
		if len(text)+len(name) > maxLength {
			break
		}
		text += separator + name
		separator = ", "
	}
	return text
}

func (g *Graph) visit(n *node, path []string) {
	if n.visited {
		return
	}
	path = append(path, n.Name)
	n.visited = true
	n.depth = len(path)
	defer func() { n.depth = 0 }()
	if n.Schedule != "" {
		n.times, _ = Parse(n.Schedule, n.TimeZone) // the caller reports an invalid schedule
		n.source = n
		n.longest = n.times.Longest()
	}
	n.late = n.FinishWithin
	for _, name := range n.Upstream() {
		n.invalid = g.checkName(name, path)
		if n.invalid != nil {
			return
		}
		up := g.nodes[name]
		g.visit(up, path)
		if up.invalid != nil {
			n.invalid = up.invalid
			return
		}
		n.add(up)
	}
}

// checkName checks an upstream name of the last job in path.
func (g *Graph) checkName(name string, path []string) error {
	switch up := g.nodes[name]; {
	case up == nil:
		return unknownError(name)
	case up.depth > 0:
		return fmt.Errorf("the jobs form a cycle: %s after %s", strings.Join(path[up.depth-1:], " after "), name)
	case up.Schedule == "" && up.After == "":
		return fmt.Errorf("job %q has no ticks: give it a schedule whose events carry the scheduled time", name)
	case up.FinishWithin == 0 && g.adopted[name]:
		return fmt.Errorf("job %q does not catch up after a missed tick: give it finishWithin, and make its handler process the run's interval", name)
	}
	return nil
}

// add records an upstream job that has been visited.
func (n *node) add(up *node) {
	n.upstream = append(n.upstream, up)
	n.late = max(n.late, up.late+n.FinishWithin)
	slack := up.slack
	if up.Schedule != "" && !n.sameCron(up) {
		slack += up.longest
	}
	n.slack = max(n.slack, slack)
	if n.Schedule != "" {
		return
	}
	n.source = cmp.Or(n.source, up.source)
	n.longest = max(n.longest, up.longest)
	n.several = n.several || up.several
	n.differs = cmp.Or(n.differs, up.differs)
	if up.source != n.source {
		n.several = true
		if !n.source.sameCron(up.source) {
			n.differs = up.source
		}
	}
}

// sameCron reports whether two jobs are due at the same times. Two rate schedules never are,
// because each counts from its own creation.
func (n *node) sameCron(other *node) bool {
	return strings.HasPrefix(n.Schedule, "cron(") && other.Schedule == n.Schedule && cmp.Or(other.TimeZone, "UTC") == cmp.Or(n.TimeZone, "UTC")
}
